import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { temporaryDirectory } from "@lenj/base/testing";
import { checkContextIsFree } from "./kubeconfig.js";

it("does not let a new cluster replace the context of one that is running", async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const file = `${temporaryDirectory()}/config`;
  const cluster = { name: "kind-kind", cluster: { server: `https://127.0.0.1:${(server.address() as AddressInfo).port}` } };
  writeFileSync(file, JSON.stringify({ clusters: [cluster], contexts: [{ name: "kind-kind", context: { cluster: "kind-kind" } }] }));
  await expect(checkContextIsFree("kind", file)).rejects.toThrow("belongs to another cluster, which is running");
  await expect(checkContextIsFree("other", file)).resolves.toBeUndefined();
  await once(server.close(), "close");
  await expect(checkContextIsFree("kind", file)).resolves.toBeUndefined();
});
