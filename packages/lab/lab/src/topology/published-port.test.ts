import { formatPublishedPort, publishedPortOf } from "./published-port.js";

test.each([
  ["8080:30080", "8080:30080"],
  ["8080:web", "8080:default/web"],
  ["80:shop/web:8080", "80:shop/web:8080"],
])("a published port: %s", (text, formatted) => {
  const published = publishedPortOf(text);
  expect(published === undefined ? "" : formatPublishedPort(published)).toBe(formatted);
});

test.each(["8080", "0:web", "8080:", "8080:70000", "8080:Web", "8080:a/b/c", "x:80"])("no published port: %s", (text) => {
  expect(publishedPortOf(text)).toBeUndefined();
});
