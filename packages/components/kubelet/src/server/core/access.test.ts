import { subresourcesOf, verbOf } from "./access.js";

describe("subresourcesOf()", () => {
  it.each([
    ["/pods", ["pods", "proxy"]],
    ["/runningpods/", ["pods", "proxy"]],
    ["/healthz/syncloop", ["healthz", "proxy"]],
    ["/configz", ["configz", "proxy"]],
    ["/stats/summary", ["stats"]],
    ["/metrics", ["metrics"]],
    ["/metrics/cadvisor", ["metrics"]],
    ["/logs/", ["log"]],
    ["/checkpoint/a/b/c", ["checkpoint"]],
    ["/exec/a/b/c", ["proxy"]],
    ["/podsandmore", ["proxy"]],
  ])("asks for %s about %j, in this order", (path, expected) => {
    expect(subresourcesOf(path)).toEqual(expected);
  });
});

it("verbOf() is the API's verb of a method, and none for an unknown one", () => {
  expect(["GET", "POST", "HEAD", "OPTIONS"].map(verbOf)).toEqual(["get", "create", "get", ""]);
});
