import { requestURL } from "./request-url.js";

it.each([
  ["/a/b?c=1", "/a/b"],
  ["//", "//"],
  ["//host/metrics", "//host/metrics"],
  ["http://host/metrics", "/metrics"],
  ["http://", "//http://"],
  ["*", "//*"],
])("reads the target %s as the path %s", (url, path) => expect(requestURL({ url }).pathname).toBe(path));
