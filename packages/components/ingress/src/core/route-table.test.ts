import { type Route, RouteTable } from "./route-table.js";

const route = (age: string, hostname: string, path: string, more: Partial<Route> = {}): Route => ({
  port: 80,
  hostname,
  isWildcardDeep: false,
  path: { type: "Prefix", value: path },
  headers: [],
  query: [],
  age,
  action: { request: [], response: [], backends: [] },
  ...more,
});

const found = (routes: readonly Route[], hostname: string, target: string, method = "GET"): string | undefined => {
  const { pathname, searchParams } = new URL(target, "http://any");
  return new RouteTable(routes).find({ port: 80, hostname, method, path: pathname, query: searchParams, headers: { "x-beta": "yes" } })
    ?.age;
};

describe("the route of a request", () => {
  const shop = [
    route("any host", "", "/"),
    route("rest", "", "/", { isLast: true }),
    route("wildcard", "*.example.com", "/"),
    route("host", "shop.example.com", "/"),
    route("longer", "shop.example.com", "/cart/"),
    route("exact", "shop.example.com", "/cart", { path: { type: "Exact", value: "/cart" } }),
    route("method", "shop.example.com", "/cart/", { method: "PUT" }),
    route("header", "shop.example.com", "/beta", { headers: [{ name: "X-Beta", value: "y.*", isPattern: true }] }),
    route("query", "shop.example.com", "/beta", { query: [{ name: "v", value: "2", isPattern: false }], headers: [] }),
  ];

  it.each([
    ["shop.example.com", "/", "host"],
    ["shop.example.com", "/cart", "exact"],
    ["shop.example.com", "/cart/1", "longer"],
    ["shop.example.com", "/cartoon", "host"],
    ["shop.example.com", "/beta?v=2", "header"],
    ["other.example.com", "/cart", "wildcard"],
    ["a.b.example.com", "/", "any host"],
    ["example.com", "/", "any host"],
  ])("%s%s is that of %s", (hostname, target, expected) => expect(found(shop, hostname, target)).toBe(expected));

  it("is narrower by its method, and the older one of equals", () => {
    expect(found(shop, "shop.example.com", "/cart/1", "PUT")).toBe("method");
    expect(found([route("2026", "", "/"), route("2025", "", "/")], "x", "/")).toBe("2025");
  });

  it("is none on another port", () => expect(found([route("a", "", "/", { port: 8080 })], "x", "/")).toBeUndefined());

  it("may be below a wildcard by several names where a Gateway says so", () =>
    expect(found([route("deep", "*.example.com", "/", { isWildcardDeep: true })], "a.b.example.com", "/")).toBe("deep"));
});
