import { editMessage } from "./http.js";

it("leaves the query parameters that it does not replace as they were", () => {
  const request = { method: "GET", url: "/?a=1&z=%20%FF&k&a=2", code: 0, headers: [] };
  expect(editMessage(request, { port: 80, setQuery: "a=b c", addQuery: "k=1" }).url).toBe("/?a=b+c&z=%20%FF&k&k=1");
});
