// In a network namespace of its own, a name has an IPv4 address that loses the first SYN of each connection, and an IPv6 address without a route.
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { describeNeeding, temporaryDirectory } from "@lenj/base/testing";
import { RegistryConnections } from "./registry-connections.js";

const rules = `table ip lenj {
  set seen { type inet_service; flags dynamic; }
  chain input { type filter hook input priority 0; tcp dport 5000 tcp sport != @seen add @seen { tcp sport } drop; }
}`;

const program = `
import { createServer, get } from "node:http";
import { RegistryConnections } from ${JSON.stringify(new URL("./registry-connections.js", import.meta.url).href)};
const server = createServer((_, response) => response.end()).listen(5000, "127.0.0.1");
const status = (origin, environment) =>
  new RegistryConnections(undefined, environment).dispatcher.request({ origin, path: "/", method: "GET" }).then((r) => r.statusCode, (e) => e.code);
const plain = new Promise((resolve) =>
  get("http://far.test:5000", { autoSelectFamilyAttemptTimeout: 250 }, (r) => resolve(r.statusCode)).on("error", (e) => resolve(e.code)));
const [control, direct, secure, proxied] = await Promise.all([
  plain,
  status("http://far.test:5000", {}),
  status("https://far.test:5000", {}),
  status("http://registry.test", { HTTP_PROXY: "", http_proxy: "far.test:5000" }),
]);
console.log(JSON.stringify({ control, direct, secure, proxied }));
process.exit();`;

describeNeeding(["namespaces", "ip", "nft", "ipv6"], "a TCP handshake of one second", () => {
  it("does not fail a connection to a registry or its proxy", () => {
    const directory = temporaryDirectory("slow-handshake");
    writeFileSync(`${directory}/hosts`, "127.0.0.1 far.test\n2001:db8::1 far.test\n");
    writeFileSync(`${directory}/rules`, rules);
    const script = 'ip link set lo up; nft -f rules; mount --bind hosts /etc/hosts; exec "$0" --input-type=module -e "$1"';
    const namespaces = [...(process.getuid?.() === 0 ? [] : ["--map-root-user"]), "--net", "--mount", "--propagation=private"];
    const { stdout, stderr } = spawnSync("unshare", [...namespaces, "sh", "-ec", script, process.execPath, program], {
      cwd: directory,
      encoding: "utf8",
      env: { PATH: `${process.env["PATH"]}:/usr/sbin:/sbin` },
    });
    expect(stderr).toBe("");
    // The server speaks no TLS, so that error shows that the connection was made.
    expect(JSON.parse(stdout)).toEqual({ control: "ETIMEDOUT", direct: 200, secure: expect.stringMatching(/^ERR_SSL/), proxied: 200 });
  });
});

it("waits for a TLS handshake for longer than the HTTP library's ten seconds", async () => {
  const server = createServer((socket) => setTimeout(() => socket.resume().end("HTTP/1.1 400 Bad Request\r\n\r\n"), 12_000));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const connections = new RegistryConnections(undefined, {});
  try {
    const origin = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const request = connections.dispatcher.request({ origin, path: "/", method: "GET" });
    await expect(request).rejects.toMatchObject({ code: expect.stringMatching(/^ERR_SSL/) });
  } finally {
    await connections.close();
    server.close();
  }
}, 60_000);
