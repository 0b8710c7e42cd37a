import { changeHeaders, changePath, chooseBackend, redirectTarget } from "./actions.js";
import { commonHostnames } from "./gateway/routes.js";
import { passOn } from "./message.js";

const matched = { type: "Prefix", value: "/old" } as const;

it.each([
  ["/old/x", "/new", "/new/x"],
  ["/old", "/", "/"],
  ["/old/x", "/", "/x"],
  ["/older", "/new", "/older"],
])("the path %s with its prefix replaced by %s is %s", (path, replacePrefixMatch, expected) =>
  expect(changePath(path, matched, { type: "ReplacePrefixMatch", replacePrefixMatch })).toBe(expected),
);

it("a redirect keeps what it does not name, and the standard port goes unsaid", () => {
  const asked = { scheme: "http", host: "a.test:9080", path: "/old", search: "?q=1", matched };
  expect(redirectTarget({}, asked)).toBe("http://a.test:9080/old?q=1");
  expect(redirectTarget({ scheme: "https" }, asked)).toBe("https://a.test/old?q=1");
  expect(redirectTarget({ scheme: "https", port: 443, hostname: "b.test" }, asked)).toBe("https://b.test/old?q=1");
  expect(redirectTarget({ port: 81, path: { type: "ReplaceFullPath", replaceFullPath: "/x" } }, asked)).toBe("http://a.test:81/x?q=1");
});

it("a backend without weight is never chosen", () => {
  const backends = [0, 3, 1].map((weight) => ({ weight, target: undefined }));
  expect([0, 0.7, 0.76, 0.999].map((random) => chooseBackend(backends, random)?.weight)).toEqual([3, 3, 1, 1]);
  expect(chooseBackend([{ weight: 0, target: undefined }], 0)).toBeUndefined();
});

it("headers are set, added and removed whatever their case", () => {
  const changes = [{ set: [{ name: "A", value: "2" }], add: [{ name: "b", value: "2" }], remove: ["C"] }];
  expect({ ...changeHeaders({ a: "1", b: "1", c: "1" }, changes) }).toEqual({ a: "2", b: ["1", "2"] });
});

it("what concerns one connection is not passed on", () => {
  const raw = ["Connection", "close, X-Mine", "X-Mine", "1", "Cookie", "a=1", "cookie", "b=2", "Transfer-Encoding", "chunked", "X", "y"];
  expect({ ...passOn(raw) }).toEqual({ cookie: "a=1; b=2", x: "y" });
});

it.each([
  [undefined, ["a.test"], ["a.test"]],
  ["*.test", ["a.test", "a.other"], ["a.test"]],
  ["a.test", ["*.test"], ["a.test"]],
  ["*.a.test", ["*.test"], ["*.a.test"]],
  ["*.test", ["*.test"], ["*.test"]],
  ["a.test", [], ["a.test"]],
])("a listener for %s takes of a route for %j: %j", (listener, hostnames, expected) =>
  expect(commonHostnames(listener, hostnames)).toEqual(expected),
);
