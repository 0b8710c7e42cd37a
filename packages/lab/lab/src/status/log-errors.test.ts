import { lastError, lastWords } from "./log-errors.js";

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

describe("lastError()", () => {
  it.each([
    ['{"time":"t","level":"warn","message":"Updating the node failed","error":"forbidden"}', "Updating the node failed: forbidden"],
    ['2026-01-01T00:00:00.000Z ERROR lenj-proxy: Sync failed error="no rule\\n    at sync"', 'Sync failed error="no rule'],
    ['E0101 00:00:00.000001      12 run.go:72] "command failed" err="no key"', '"command failed" err="no key"'],
    ['{"level":"fatal","ts":"t","msg":"discovery failed","error":"no quorum"}', "discovery failed: no quorum"],
    ['time="2026-01-01T00:00:00Z" level=error msg="no shim"', '"no shim"'],
  ])("reads %s", (line, text) => {
    const later = ['{"level":"warn","message":"No cgroups"}', "I0101 00:00:01.000001      12 a.go:1] fine"];
    expect(lastError([line, ...later].join("\n"))?.text).toBe(text);
  });

  it("leaves out what was logged before a given time", () => {
    const log = '{"time":"2026-01-01T00:00:01.000Z","level":"error","message":"No pod CIDR"}';
    const at = (second: number) => lastError(log, Date.UTC(2026, 0, 1, 0, 0, second))?.text;
    expect([at(0), at(2)]).toEqual(["No pod CIDR", undefined]);
  });
});
