import { checkFlags, isSet, parseCommandLine } from "./command-line.js";

const syntax = "format,f= interactive,i tty,t user,u=";

it("takes flags in Docker's spellings, also after an operand", () => {
  const line = parseCommandLine(["a", "-f={{.A}}", "--format", "x", "-itu", "root", "--tty=false", "b"], syntax);
  expect([line.operands, line.flags["format"], line.flags["user"]]).toEqual([["a", "b"], ["{{.A}}", "x"], ["root"]]);
  expect([isSet(line, "interactive"), isSet(line, "tty")]).toEqual([true, false]);
});

it("leaves the words of a command as they are", () => {
  expect(parseCommandLine(["-i", "node", "ls", "-f=1", "--", "-t"], syntax, true).operands).toEqual(["node", "ls", "-f=1", "--", "-t"]);
});

it.each(["--other", "--user", "--tty"])("refuses %s by name", (flag) => {
  expect(() => checkFlags(parseCommandLine(["a", flag], syntax), "exec", ["tty"])).toThrow(`this use of ${flag} in`);
});
