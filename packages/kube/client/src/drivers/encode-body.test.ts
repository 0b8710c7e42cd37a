import { encodeBody } from "./encode-body.js";

it("writes the largest int64 back as it was read, and leaves strings alone", () => {
  const text = '{"a":9223372036854775807,"b":"x\\":9223372036854776000,","c":[1,9223372036854775807],"d":19223372036854776000}';
  expect(encodeBody(JSON.parse(text))).toBe(text);
});
