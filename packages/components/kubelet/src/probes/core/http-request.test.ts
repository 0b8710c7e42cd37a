import { requestHeaders, requestTarget } from "./http-request.js";

it.each([
  ["", "/"],
  ["ready", "/ready"],
  ["/a/../ready", "/a/../ready"],
  ["/a b/ü?full=1&x=%20#part", "/a%20b/%C3%BC?full=1&x=%20"],
  ["/a%2Fb(c)", "/a%2Fb(c)"],
  ["/a%2Fb (c)", "/a/b%20%28c%29"],
  ["//health/ready", "/ready"],
  ["http://localhost:8080/ready", "/ready"],
  ["/a?b\n", "/a%3Fb%0A"],
  ["/100%?x", "/100%25%3Fx"],
])("the path %j requests %j", (path, target) => expect(requestTarget(path)).toBe(target));

it("drops the default headers that are set to nothing", () => {
  const empty = ["accept", "user-agent"].map((name) => ({ name, value: "" }));
  expect(requestHeaders(empty, "probe")).toEqual([["Connection", "close"]]);
});

it("announces no body, and one end of the connection", () => {
  const given = Object.entries({ "content-length": "5", connection: "close" }).map(([name, value]) => ({ name, value }));
  expect(requestHeaders(given, "probe").map(([name]) => name)).toEqual(["User-Agent", "Accept", "Connection"]);
});
