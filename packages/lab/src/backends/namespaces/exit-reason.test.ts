import { lastWords } from "./exit-reason.js";

describe("lastWords()", () => {
  it("is the last error of a log, without its stack", () => {
    const log = [
      '{"level":"error","message":"Something earlier"}',
      '{"level":"error","message":"Failed","error":"StoreError: member 1f has already been bootstrapped\\n    at start (main.js:1)"}',
      '{"level":"info","message":"Stopping"}',
    ].join("\n");
    expect(lastWords(log)).toBe("Failed: member 1f has already been bootstrapped");
  });

  it("is what a program without a log said, not where it was", () => {
    expect(lastWords("Error: --listen is required\n    at main (main.js:1)\n\nNode.js v20.20.2\n")).toBe("Error: --listen is required");
  });

  it("is nothing when nothing went wrong, or the line was cut off", () => {
    expect(lastWords('vel":"error","message":"cut"}\n{"level":"info","message":"Started"}\n{"level":"error","mess')).toBe(
      'vel":"error","message":"cut"}',
    );
    expect(lastWords('{"level":"info","message":"Started"}\n')).toBeUndefined();
  });
});
