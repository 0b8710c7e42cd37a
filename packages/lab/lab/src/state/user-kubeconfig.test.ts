import { formatKubeconfig, parseKubeconfig } from "@lenj/client";
import { withOwnContext } from "./user-kubeconfig.js";

const pem = "-----BEGIN X-----";
const plain = formatKubeconfig({ cluster: "lenj", user: "admin", server: "https://127.0.0.1:6443", ca: pem, cert: pem, key: pem });
const read = (text: string, context?: string): Promise<unknown> =>
  parseKubeconfig(text, { folder: "/", origin: "test", ...(context !== undefined && { context }) });

it("has the same cluster under the common name and under its own, and stays on the common one", async () => {
  const text = withOwnContext(plain, "lenj-demo", "");
  expect(await read(text, "lenj-demo")).toEqual(await read(plain));
  expect(await read(text, "lenj")).toEqual(await read(plain));
  expect(JSON.parse(text)).toMatchObject({
    "current-context": "lenj",
    contexts: [{ context: { cluster: "lenj", user: "admin" } }, { context: { cluster: "lenj-demo", user: "lenj-demo" } }],
  });
});

it("marks a cluster without the gRPC API as a lab's", () => {
  expect(JSON.parse(withOwnContext(plain, "lenj-demo", "")).clusters[1].cluster.extensions).toMatchObject([{ name: "lenj.dev/lab" }]);
});

it("keeps what the user selected", async () => {
  const earlier =
    "current-context: lenj-demo\ncontexts: [{ name: lenj, context: { namespace: a } }, { name: lenj-demo, context: { namespace: b } }]";
  const text = withOwnContext(plain, "lenj-demo", earlier);
  expect([await read(text), await read(text, "lenj")]).toMatchObject([{ namespace: "b" }, { namespace: "a" }]);
  expect(withOwnContext(plain, "lenj-demo", "contexts: [")).toBe(withOwnContext(plain, "lenj-demo", ""));
});
