// A test registry as a process, so that it can stand inside a node's network. Says "ready" and the images' digests on
// standard output, and ends with its standard input.
import { busyboxLayer } from "./busybox-image.js";
import { privateRegistry, registryPort } from "./contract-images.js";
import { type TestFile, TestRegistry } from "./test-registry.js";

const registry = new TestRegistry();
await registry.listen({ port: registryPort });
const layers = [busyboxLayer(), [{ header: { name: "tmp/.wh.nothing" } }]];
const busybox = await registry.add({
  name: "test/busybox:1",
  layers,
  config: { Env: ["FROM_IMAGE=yes", "OVER=image"], Entrypoint: ["/bin/echo"], Cmd: ["from", "image"], WorkingDir: "/tmp" },
});
await registry.add({ name: "test/pause:1", layers, config: { Entrypoint: ["/bin/sleep", "1000000"] } });
const link = (name: string, linkname: string): TestFile => ({ header: { name, type: "symlink", linkname } });
const oddities: TestFile[] = [
  { header: { name: "data/seed" } },
  { header: { name: "usr/local/bin/plain", mode: 0o755 }, content: "neither a script nor a program" },
  link("var/run", "/run"),
  link("etc/resolv.conf", "../run/resolver/resolv.conf"),
];
await registry.add({ name: "test/odd:1", layers: [...layers, oddities], config: { Volumes: { "/data": {} } } });
const guarded = new TestRegistry();
await guarded.listen({ port: privateRegistry.port, login: { ...privateRegistry, token: "let-me-in" } });
await guarded.add({ name: "test/busybox:1", layers, config: { Entrypoint: ["/bin/true"] } });
process.stdout.write(`${JSON.stringify({ busyboxID: busybox, busyboxDigest: registry.digest("test/busybox:1") })}\n`);
process.stdin.resume();
process.stdin.once("end", () => process.exit(0));
