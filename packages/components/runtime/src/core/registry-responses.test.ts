import { parseRetryAfter, parseServerMessage, planRetry, RegistryError } from "./registry-responses.js";

const failure = (status: number, retryAfterMs?: number): RegistryError => new RegistryError("", { status, retryAfterMs });

it("retries transient failures four times, with a doubling delay", () => {
  expect([1, 2, 3, 4, 5].map((failures) => planRetry(failure(503), failures))).toEqual([250, 500, 1_000, 2_000, undefined]);
  const statuses = [400, 401, 403, 404, 408, 429, 500, 501, 502, 503, 504];
  expect(statuses.filter((status) => planRetry(failure(status), 1) !== undefined)).toEqual([408, 429, 500, 502, 503, 504]);
});

it("waits as long as Retry-After says, up to a minute", () => {
  expect([0, 60_000, 61_000].map((ms) => planRetry(failure(429, ms), 1))).toEqual([250, 60_000, undefined]);
  const nowMs = Date.parse("2026-01-01T00:00:00Z");
  const headers = ["3", "Thu, 01 Jan 2026 00:00:05 GMT", "Wed, 31 Dec 2025 00:00:00 GMT", "soon"];
  expect(headers.map((header) => parseRetryAfter(header, nowMs))).toEqual([3_000, 5_000, 0, undefined]);
});

it.each([
  ['{"errors":[{"code":"A","message":"Get \\"x\\": no"},{"code":"DENIED"}]}', 'Get "x": no; DENIED'],
  ['{"details":"incorrect username or password"}', "incorrect username or password"],
  ["upstream\nconnect error\n", "upstream connect error"],
  ["<html>Bad Gateway</html>", ""],
])("finds the message in %j", (body, expected) => {
  expect(parseServerMessage(body)).toBe(expected);
});
