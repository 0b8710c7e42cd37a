import { nameOfLoad } from "./request-load.js";

test("loads on one Service have different names", () => {
  const on = (service: string, path: string) => ({ namespace: "shop", service, port: 80, path, perSecond: 1, timeoutMs: 1 });
  const all = [on("db", "/"), on("web", "/a"), on("web", "/b"), on("web", "/b")];
  expect(all.map((load) => nameOfLoad(load, all))).toEqual(["shop/db", "shop/web:80/a", "shop/web:80/b (3)", "shop/web:80/b (4)"]);
});
