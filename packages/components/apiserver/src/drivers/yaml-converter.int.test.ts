import { silentLogger } from "@lenj/base";
import { createYAMLConverter } from "./yaml-converter.js";

const converter = createYAMLConverter(silentLogger);
const padding = `# ${"x".repeat(40_000)}\n`;
const convert = async (text: string, signal = new AbortController().signal): Promise<string | undefined> =>
  (await converter(Buffer.from(text), signal))?.toString();

describe("createYAMLConverter()", () => {
  it("converts a large document by the rules of YAML 1.1, with exact integers", async () => {
    expect(await convert(`${padding}a: [0400, yes, é, 9007199254740993]`)).toBe('{"a":[256,true,"é",9007199254740993]}');
  });

  it.each([
    ["a small document", "a: 1"],
    ["JSON", JSON.stringify({ padding })],
    ["a duplicate key", `${padding}a: 1\na: 2`],
    ["a syntax error", `${padding}a: [`],
  ])("leaves %s to the caller", async (_name, text) => {
    expect(await convert(text)).toBeUndefined();
  });

  it("rejects if the request is aborted", async () => {
    const abort = new AbortController();
    const converted = convert(`${padding}a: 1`, abort.signal);
    queueMicrotask(() => abort.abort("gone"));
    await expect(converted).rejects.toBe("gone");
  });
});
