import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { text } from "node:stream/consumers";
import { ImageStore, mediaTypes } from "../../drivers/image-store.js";
import { PushedImages } from "./pushed-images.js";
import { serveLocalRegistry } from "./server.js";

let directory: string;
let port: number;
let close: () => void;

beforeEach(async () => {
  directory = mkdtempSync(`${tmpdir()}/lenj-local-registry-`);
  const listener = createServer().listen(0, "127.0.0.1");
  await once(listener, "listening");
  port = (listener.address() as AddressInfo).port;
  close = serveLocalRegistry(listener, directory);
});
afterEach(() => {
  close();
  rmSync(directory, { recursive: true });
});

async function call(method: string, path: string, body = "", headers = {}) {
  const [response] = (await once(request({ host: "127.0.0.1", port, method, path, headers }).end(body), "response")) as [IncomingMessage];
  return { status: response.statusCode, headers: response.headers, body: await text(response) };
}

const digestOf = (content: string) => `sha256:${createHash("sha256").update(content).digest("hex")}`;
const manifestOf = (layers: string[], more = {}) =>
  JSON.stringify({ schemaVersion: 2, mediaType: mediaTypes.manifest, layers: layers.map((one) => ({ digest: digestOf(one) })), ...more });
const hasBlob = async (content: string) => (await call("HEAD", `/v2/a/b/blobs/${digestOf(content)}`)).status === 200;

async function push(tag: string | undefined, layers: string[], more = {}) {
  for (const layer of layers) await call("POST", `/v2/a/b/blobs/uploads/?digest=${digestOf(layer)}`, layer);
  const manifest = manifestOf(layers, more);
  expect((await call("PUT", `/v2/a/b/manifests/${tag ?? digestOf(manifest)}`, manifest)).status).toBe(201);
  return digestOf(manifest);
}

it("takes a blob in chunks that are in order, and serves ranges of it", async () => {
  const { location = "" } = (await call("POST", "/v2/a/b/blobs/uploads/")).headers;
  expect(await call("PATCH", location, "abc", { "content-range": "0-2" })).toMatchObject({ status: 202, headers: { range: "0-2" } });
  expect((await call("PATCH", location, "f", { "content-range": "5-5" })).status).toBe(416);
  const { location: blob = "" } = (await call("PUT", `${location}?digest=${digestOf("abcdef")}`, "def")).headers;
  expect(await call("GET", blob, "", { range: "bytes=2-3" })).toMatchObject({ status: 206, body: "cd" });
});

it("reports a damaged blob as missing, so that another push repairs it", async () => {
  await push("1", ["layer"]);
  writeFileSync(new PushedImages(directory).blobPath(digestOf("layer")), "LAYER");
  expect(await hasBlob("layer")).toBe(false);
  expect((await call("POST", `/v2/c/blobs/uploads/?mount=${digestOf("layer")}&from=a/b`)).status).toBe(202);
  await push("1", ["layer"]);
  expect(await hasBlob("layer")).toBe(true);
});

it("refuses wrong digests, names and manifests", async () => {
  expect((await call("POST", `/v2/a/b/blobs/uploads/?digest=${digestOf("a")}`, "b")).body).toContain("DIGEST_INVALID");
  expect((await call("PUT", "/v2/a/b/manifests/1", manifestOf(["a"]))).body).toContain("MANIFEST_BLOB_UNKNOWN");
  expect((await call("PUT", "/v2/a/b/manifests/1", "null")).body).toContain("MANIFEST_INVALID");
  expect((await call("PUT", "/v2/A/manifests/1", manifestOf([]))).body).toContain("NAME_INVALID");
  expect((await call("GET", "/v2/_catalog")).body).toBe('{"repositories":[]}');
});

it("serves neither web pages nor the images that the lab pulled", async () => {
  expect((await call("GET", "/v2/", "", { origin: "http://site.example" })).status).toBe(403);
  expect((await call("GET", "/v2/", "", { host: `site.example:${port}` })).status).toBe(403);
  new ImageStore(directory).putBytes(Buffer.from("private"), "");
  expect(await hasBlob("private")).toBe(false);
});

it("lists tags in pages", async () => {
  for (const tag of ["c", "a", "b"]) await push(tag, []);
  const first = await call("GET", "/v2/a/b/tags/list?n=2");
  const second = await call("GET", /<(.*)>/.exec(String(first.headers["link"]))?.[1] ?? "");
  expect([first, second].map(({ body }) => JSON.parse(body).tags)).toEqual([["a", "b"], ["c"]]);
});

it("frees only what no tag and no running push needs", async () => {
  const images = new PushedImages(directory);
  const old = await push("dev", ["base", "old"]);
  const current = await push("dev", ["base", "new"]);
  const signature = await push(undefined, ["signature"], { subject: { digest: current } });
  await call("POST", `/v2/a/b/blobs/uploads/?digest=${digestOf("pending")}`, "pending");
  expect(images.prune(Date.now())).toEqual([`a/b@${old}`]);
  expect(await Promise.all(["old", "base", "new", "signature", "pending"].map(hasBlob))).toEqual([false, true, true, true, true]);
  expect((await call("GET", `/v2/a/b/referrers/${current}`)).body).toContain(signature);
  images.remove("a/b", "dev");
  expect(readdirSync(`${directory}/pushed/blobs`)).toHaveLength(1);
  images.prune(Date.now() + 7_200_000);
  expect(readdirSync(`${directory}/pushed/blobs`)).toEqual([]);
});
