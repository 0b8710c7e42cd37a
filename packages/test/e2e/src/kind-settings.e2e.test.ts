// docs/reference/kind-settings.md
import { readdirSync, writeFileSync } from "node:fs";
import { busyboxLayer, RealRegistry, registryLogin } from "@lenj/runtime/testing";
import { writeToolImage } from "./image-archive.js";
import { describeLab } from "./lab.js";
import { Reader } from "./reader.js";

const clusterFile = `
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
networking: { dnsSearch: [search.test] }
kubeadmConfigPatches: ["{ kind: ClusterConfiguration, networking: { dnsDomain: corp.test } }"]
nodes:
  - role: control-plane
    extraMounts: [{ hostPath: etcd, containerPath: /var/lib/etcd }]
  - role: worker
    extraMounts: [{ hostPath: login.json, containerPath: /var/lib/kubelet/config.json }]
`;

describeLab("settings of a kind cluster", () => {
  let reader: Reader;
  let registry: RealRegistry;
  const write = (name: string, text: string): void => writeFileSync(`${reader.folder}/${name}`, text);
  const run = (name: string, image: string, node: string, policy: string): Promise<string> =>
    reader.type(`kubectl run ${name} --image=${image} --image-pull-policy=${policy} --overrides='{"spec":{"nodeName":"${node}"}}'`);
  const waitUntilReady = (pod: string): Promise<string> => reader.type(`kubectl wait --for=condition=Ready pod/${pod} --timeout=120s`);
  const waitForReason = (pod: string, reason: string): Promise<string> =>
    reader.type(`kubectl wait --for=jsonpath={..state.waiting.reason}=${reason} pod/${pod} --timeout=120s`);

  beforeAll(async () => {
    reader = new Reader().rootlessIfRequested();
    registry = await RealRegistry.start({ needsLogin: true });
    write("login.json", JSON.stringify({ auths: { [registry.host]: registryLogin } }));
    write("cluster.yaml", clusterFile);
    write("options.yaml", "pull-through: true");
    await reader.type("export KUBECONFIG=$PWD/config");
    await reader.type("LENJ_KIND_OPTIONS=options.yaml lenj kind create cluster --config cluster.yaml");
  }, 300_000);
  afterAll(() => Promise.all([reader.close(), registry.close()]), 120_000);

  it("has the user's domain in DNS, in the API server's certificate and in its tokens", async () => {
    await run("web", "lenj.local/web:1", "kind-worker", "IfNotPresent");
    await waitUntilReady("web");
    expect(await reader.type("kubectl exec web -- cat /etc/resolv.conf")).toContain(
      "search default.svc.corp.test svc.corp.test corp.test search.test\n",
    );
    const ca = "fs.readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/ca.crt')";
    const get = `https.get('https://kubernetes.default.svc.corp.test/readyz', { ca: ${ca} }, (body) => body.pipe(process.stdout))`;
    expect(await reader.type(`kubectl exec web -- node -e "${get}"`)).toBe("ok");
    expect(await reader.type("kubectl get --raw /.well-known/openid-configuration")).toContain(
      '"https://kubernetes.default.svc.corp.test"',
    );
    expect(await reader.type("kubectl -n kube-system get configmap coredns kubeadm-config -o yaml")).not.toContain("cluster.local");
  }, 300_000);

  it("pulls with the credentials that a node has in a mount", async () => {
    await registry.push("app:1", [busyboxLayer()], { config: { Cmd: ["/bin/sleep", "1d"] } });
    await run("with", `${registry.host}/app:1`, "kind-worker", "Always");
    await run("without", `${registry.host}/app:1`, "kind-control-plane", "Always");
    await waitUntilReady("with");
    await waitForReason("without", "ImagePullBackOff");
  }, 300_000);

  it("loads an image for only some nodes, and then another for all", async () => {
    await reader.type(`lenj kind load image-archive ${writeToolImage(reader.folder, "one")} --nodes kind-worker`);
    await run("here", "example.com/tool:1", "kind-worker", "Never");
    await run("there", "example.com/tool:1", "kind-control-plane", "Never");
    await waitUntilReady("here");
    await waitForReason("there", "ErrImageNeverPull");
    await reader.type(`lenj kind load image-archive ${writeToolImage(reader.folder, "two")}`);
    await run("again", "example.com/tool:1", "kind-worker", "Never");
    await waitUntilReady("again");
    expect(await reader.type("for pod in here again; do kubectl exec $pod -- /busybox cat /version; done")).toBe("onetwo");
  }, 300_000);

  it("keeps the store's data in a mount, which outlives the cluster", async () => {
    await reader.type("lenj kind delete cluster");
    expect(readdirSync(`${reader.folder}/etcd`)).not.toEqual([]);
  }, 120_000);
}, ["busybox", "dockerRegistry"]);
