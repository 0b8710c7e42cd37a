import { type Descriptor, resolveImage } from "./image-manifest.js";

const digest = (position: number): string => `sha256:${String(position).repeat(64)}`;
const entry = (text: string, position: number): Descriptor => {
  const [os = "", architecture = "", variant] = text.split("/");
  return { mediaType: "", digest: digest(position), size: 1, platform: { os, architecture, ...(variant ? { variant } : {}) } };
};
const resolve = (architecture: string, platforms: string) =>
  resolveImage(JSON.stringify({ manifests: platforms.split(" ").map(entry) }), architecture, (chosen) =>
    JSON.stringify({ config: chosen, layers: [] }),
  );

it.each([
  ["x64", "linux/amd64/v4 linux/amd64/v2 linux/amd64", 2],
  ["x64", "windows/amd64 linux/amd64/v1 linux/amd64", 1],
  ["x64", "unknown/unknown linux/x86_64", 1],
  ["arm64", "linux/arm/v7 linux/arm64/v9 linux/arm64/v8", 2],
  ["arm64", "linux/amd64 linux/arm64", 1],
])("on %s, chooses from %s entry %d", (architecture, platforms, expected) => {
  expect(resolve(architecture, platforms).config.digest).toBe(digest(expected));
});

it("lists the platforms of an image that has none for the node", () => {
  expect(() => resolve("x64", "linux/amd64/v3 linux/s390x unknown/unknown")).toThrow(
    expect.objectContaining({
      code: "NOT_FOUND",
      message: "no match for platform in manifest: need linux/amd64, the image has linux/amd64/v3, linux/s390x: not found",
    }),
  );
});

it.each([
  ["<html>", "manifest is not valid JSON"],
  ["null", "neither an image nor an index"],
  ['{"schemaVersion":1}', "schema 1 is not supported"],
  ['{"config":{"digest":"sha256:../x","size":1},"layers":[]}', 'unsupported digest "sha256:../x"'],
  [`{"config":{"digest":"${digest(1)}"},"layers":[]}`, "invalid size"],
])("refuses the manifest %s", (manifest, message) => {
  expect(() => resolveImage(manifest, "x64", () => "")).toThrow(message);
});
