// What upstream's parser of env files takes and refuses.
import { envFileValue } from "./env-file.js";

describe("envFileValue()", () => {
  it.each([
    ["A='1'\nB='2'", "B", "2"],
    ["  # note\n\n\t B='a=b #c $HOME' # note\n", "B", "a=b #c $HOME"],
    ["A='one\n  two\n'\nB='2'", "A", "one\n  two\n"],
    ["A='1'\r\nB='2'\r\n", "B", "2"],
    ["A= 'not a value'\n", "A", undefined],
    ["A=''\n", "A", undefined],
    ["A='1'\n", "B", undefined],
    ["", "A", undefined],
    // What stands behind the key is never looked at.
    ["A='1'\nbroken", "A", "1"],
  ])("%j, %s: %j", (text, key, value) => expect(envFileValue(text, key)).toBe(value));

  it.each(["A='1'\nB=2\nC='3'", "A ='1'", "='1'", "A='1\n2'\nword", "A='1' more", "A='open\n", "A=\n"])("refuses %j", (text) =>
    expect(() => envFileValue(text, "C")).toThrow(/^couldn't parse env file$/),
  );
});
