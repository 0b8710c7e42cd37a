import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import { silentLogger } from "@lenj/base";
import type { ParsedYAML } from "../core/codec.js";
import { createYAMLParser } from "./yaml-parser.js";

const parser = createYAMLParser(silentLogger);
const padding = `# ${"x".repeat(40_000)}\n`;
const parse = (text: string, signal = new AbortController().signal): Promise<ParsedYAML | undefined> => parser(Buffer.from(text), signal);

describe("createYAMLParser()", () => {
  it.each([
    ["YAML 1.1 with exact integers", `${padding}a: [0400, yes, é, 9007199254740993]`],
    ["JSON", JSON.stringify({ padding })],
    ["a flow mapping", `{a: 1}\n${padding}`],
    ["a duplicate key and two documents", `${padding}a: 1\na: 2\n---\n- b`],
  ])("parses %s as the main thread would", async (_name, text) => {
    expect(await parse(text)).toEqual(parseYAMLDocuments(text, { exactIntegers: true }));
  });

  it.each([
    ["a syntax error", `${padding}a: "`, "yaml: line 2: found unexpected end of stream"],
    ["deep nesting", "{a: ".repeat(100_000), "yaml: line 1: exceeded max depth of 1000"],
  ])("reports %s", async (_name, text, message) => {
    expect(await parse(text)).toMatchObject({ name: "YAMLError", message });
  });

  it("leaves a small document to the caller", async () => {
    expect(await parse("a: 1")).toBeUndefined();
  });

  it("rejects if the request is aborted", async () => {
    const abort = new AbortController();
    const parsed = parse(`${padding}a: 1`, abort.signal);
    queueMicrotask(() => abort.abort("gone"));
    await expect(parsed).rejects.toBe("gone");
  });
});
