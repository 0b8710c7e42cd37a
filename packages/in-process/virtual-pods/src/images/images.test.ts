import { startContainer } from "../testing/sandbox.js";
import { Images } from "./images.js";

it.each([
  "redis:7-alpine",
  "httpd:2.4",
  "ubuntu:22.04",
  "debian:bookworm-slim",
  "alpine:3.20",
  "docker.io/library/nginx:1.27.1-alpine",
  "curlimages/curl:7.88.1",
  "registry.k8s.io/e2e-test-images/jessie-dnsutils:1.3",
  "radial/busyboxplus:curl",
])("%s exists", (name) => expect(() => new Images().get(name)).not.toThrow());

it.each(["nginx:1.161", "nginx:1.91", "nginx:7", "nginx:no-such-tag", "redis:99", "ngnix"])("%s does not exist", (name) =>
  expect(() => new Images().get(name)).toThrow("not found"),
);

it.each([
  [
    "httpd",
    "echo hi > htdocs/a; wget -qSO- --timeout 2 -t 1 --header 'A: b' 127.0.0.1/a",
    "hi\n  HTTP/1.1 200 OK\n  content-type: text/html\n",
  ],
  ["nginxinc/nginx-unprivileged", "nc -zv -w 1 127.0.0.1 8080", "127.0.0.1 (127.0.0.1:8080) open\n"],
  ["nginx", "nc -zv 127.0.0.1 81; echo $?", "1\nnc: 127.0.0.1 (127.0.0.1:81): Connection refused\n"],
  ["nginx", "ps aux | grep -v ps", "PID   USER     COMMAND\n    1 root     nginx -g daemon off;\n"],
  ["nginx", "mount | head -1; df /etc/hostname 2>/dev/null | grep -o '/.*'", "rootfs on / type virtual (rw)\n/etc/hostname\n"],
  ["redis", "for c in ping 'set a 1' 'incr a' 'get a' 'keys a*' 'del a b' 'get a'; do redis-cli $c; done", "PONG\nOK\n2\n2\na\n1\n\n"],
  ["redis", "redis-cli -p 1 ping", "redis-cli: Could not connect to Redis at 127.0.0.1:1: Connection refused\n"],
])("in %s, %s", async (image, script, output) => {
  const { stdout, stderr } = await (await startContainer(image)).exec("sh", "-c", script);
  expect(stdout + stderr).toBe(output);
});

it("curl follows redirects with -L", async () => {
  const source = 'listen(80, ({ path }) => (path === "/b" ? "b" : { status: 302, headers: { location: "/b" } }))';
  const { stdout, stderr } = await (await startContainer("own", { source })).exec("curl", "-kvL", "127.0.0.1/a");
  expect([stdout, stderr.match(/GET \S+/g)]).toEqual(["b", ["GET /a", "GET /b"]]);
});
