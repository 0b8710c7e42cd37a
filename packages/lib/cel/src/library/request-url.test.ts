import { parseRequestURL, type RequestURL } from "./request-url.js";

it.each([
  ["HTTP://a/b c?d e", "http://a/b%20c?d e"],
  ["/b c#", "/b%20c"],
  ["mailto:a b", "mailto:a b"],
  ["http://a/b?", "http://a/b?"],
])("compares %j as %j", (text, expected) => expect((parseRequestURL(text) as RequestURL).text).toBe(expected));
