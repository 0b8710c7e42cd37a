import { rewriteLink, splitProxiedPath } from "./proxied-path.js";

it.each([
  ["/api/v1/nodes/node-1/proxy/stats%2Fsummary", "node-1", "/api/v1/nodes/node-1/proxy", "/stats/summary"],
  ["/api/v1/nodes/node-1/proxy/stats/summary", "node-1", "/api/v1/nodes/node-1/proxy", "/stats/summary"],
  ["/api/v1/namespaces/a/pods/http:web:80/proxy/", "http:web:80", "/api/v1/namespaces/a/pods/http:web:80/proxy", "/"],
  ["/api/v1/namespaces/a/pods/http%3Aweb%3A80/proxy/x", "http:web:80", "/api/v1/namespaces/a/pods/http:web:80/proxy", "/x"],
  ["/api/v1/namespaces/proxy/services/proxy/proxy", "proxy", "/api/v1/namespaces/proxy/services/proxy/proxy", ""],
  ["/api/v1/namespaces/a/pods/web/proxy/a%20b/%3Fc%23/proxy/d", "web", "/api/v1/namespaces/a/pods/web/proxy", "/a%20b/%3Fc%23/proxy/d"],
])("splits %s", (path, name, prefix, rest) => {
  expect(splitProxiedPath(path, name)).toEqual({ prefix, rest });
});

it.each([
  ["/rewriteme", "/p/proxy/rewriteme"],
  ["/a/?x=/b#c", "/p/proxy/a/?x=/b#c"],
  ["http://10.244.0.5:80/a", "/p/proxy/a"],
  ["//localhost:8001/a", "/p/proxy/a"],
  ["/p/proxy/a", "/p/proxy/a"],
  ["https://example.org/a", "https://example.org/a"],
  ["/a b.png", "/p/proxy/a%20b.png"],
  ["/a%2Fb//./c/../d", "/p/proxy/a/b/d"],
  ["/", "/p/proxy/"],
  ["/100%", "/100%"],
  ["a/b", "a/b"],
  ["?page=2", "?page=2"],
  ["#top", "#top"],
  ["mailto:me@example.org", "mailto:me@example.org"],
  ["", ""],
])("rewrites the link %s", (link, expected) => {
  expect(rewriteLink(link, { prefix: "/p/proxy", hosts: ["10.244.0.5:80", "localhost:8001"] })).toBe(expected);
});
