// "Run upstream's components" of docs/how-to/configure.md, with the binaries that it names.
import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { createApiClient, loadKubeconfig, resources } from "@lenj/client";
import { ServiceChannel } from "@lenj/client/service-channel";
import { ContentType, LogsRequest, PodServiceService, ResourceServiceService, WatchEvent_Type, WatchRequest } from "@lenj/proto/lenj";
import { describeLab, eventually, type Lab, repository } from "./lab.js";
import { Reader } from "./reader.js";

jest.setTimeout(300_000);

/** scripts/test/upstream.mjs installs it. */
const prefix = `${repository}node_modules/.cache/lenj/upstream`;
const binaries = { what: "upstream's binaries, or micromamba to install them", isMet: () => existsSync(`${prefix}/bin/kube-apiserver`) };

const manifests = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: app, labels: { app: app } }
spec:
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
  containers:
    - name: app
      image: lenj.local/web:1
      securityContext: { runAsUser: 0 }
      readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
      volumeMounts: [{ name: data, mountPath: /data }]
---
apiVersion: v1
kind: Service
metadata: { name: app }
spec: { type: LoadBalancer, selector: { app: app }, ports: [{ port: 18080, targetPort: 8080 }] }
`;

const experiment = `
name: upstream
load: { requests: [{ service: app, port: 18080 }], writes: { clients: 1 } }
duration: 6s
faults: [{ at: 1s, kill: scheduler-1 }, { at: 2s, delay: pod/app, latency: 20ms, for: 2s }]
expect: { failedRequests: 0, healedWithin: 120s }
`;

describeLab("a lab of upstream's components", () => {
  let reader: Reader;
  let lab: Lab;
  const failure = (command: string): Promise<string> => reader.type(command).catch((error: Error) => error.message);
  const deploy = async (): Promise<void> => {
    await reader.type("kubectl apply -f app.yaml && kubectl wait --for=condition=Ready pod/app --timeout=150s");
    await reader.type("kubectl exec app -- sh -c 'echo kept > /data/file'");
  };

  beforeAll(async () => {
    reader = new Reader();
    symlinkSync(prefix, `${reader.folder}/upstream`);
    writeFileSync(`${reader.folder}/app.yaml`, manifests);
    writeFileSync(`${reader.folder}/experiment.yaml`, experiment);
    lab = await reader.bringUp(["lenj up --upstream upstream/bin"], "--nodes 1 --store-replicas 1");
    await reader.type("export KUBECONFIG=$PWD/.lenj/kubeconfig");
    await deploy();
  });
  afterAll(() => reader.close());

  it("runs the binaries, and reports their status", async () => {
    const { kubeletVersion, containerRuntimeVersion } = JSON.parse(
      await lab.must(["get", "node/node-1", "-o=jsonpath={.status.nodeInfo}"]),
    );
    expect([kubeletVersion, containerRuntimeVersion]).toEqual(["v1.34.3", expect.stringMatching(/^containerd:/)]);
    expect(await lab.mustLenj("status")).toMatch(/^store-1 +leader +[1-9]/m);
    expect(await lab.mustLenj("why", "pod/app")).toContain("node-1");
  });

  it("has the heartbeat of Lenj's nodes", async () =>
    expect(await lab.must(["get", "-n=kube-node-lease", "lease/node-1", "-o=jsonpath={.spec.leaseDurationSeconds}"])).toBe("16"));

  it("gives a LoadBalancer Service an address", async () => {
    const address = await eventually("an address", () => lab.must(["get", "service/app", "-o=jsonpath={..ingress[0].ip}"]));
    const request = `kubectl exec app -- node -e "fetch('http://${address}:18080').then((r) => r.text()).then(console.log)"`;
    await eventually("a response", async () => (await failure(request)).includes("Hello from app"));
  });

  it("runs an experiment", async () => expect(await reader.type("lenj experiment run experiment.yaml")).toContain("PASSED"));

  it("runs a suite in place, because it has no fork", async () => {
    const suite = experiment.replace(/^faults: .*$/m, "faults: [{ name: slow, delay: pod/app, latency: 20ms, at: 1s, for: 2s }]");
    writeFileSync(`${reader.folder}/suite.yaml`, suite);
    expect(await failure("lenj experiment suite suite.yaml")).toContain("--in-place");
    expect(await reader.type("lenj experiment suite suite.yaml --in-place")).toMatch(/^- +slow .*PASSED\b/m);
  });

  it.each([
    ["api-error serviceaccount/default", "api-error fault on a service account needs Lenj's"],
    ["throttle scheduler-1", "The throttle fault needs Lenj's"],
    ["clock-skew scheduler-1 1m", "The clock-skew fault needs Lenj's"],
    ["power-off node-1 --graceful", "A graceful power-off needs Lenj's"],
    ["replace store-1", "Replacing a member needs Lenj's"],
    ["snapshot save one", "store is etcd"],
  ])("refuses lenj %s", async (command, message) => expect(await failure(`lenj ${command}`)).toContain(message));

  it("refuses a StorageClass that only Lenj's kubelet could honour", async () => {
    const fields = { metadata: { name: "small" }, provisioner: "lenj.dev/folder", parameters: { limitCapacity: "true" } };
    const applied = lab.apply(JSON.stringify({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", ...fields }));
    await expect(applied).rejects.toThrow("limitCapacity needs Lenj's kubelet");
  });

  it("serves the SDKs' calls over gRPC, with the caller's permissions", async () => {
    const config = await loadKubeconfig(JSON.parse(await reader.type("LENJ_TEST_STATE=.lenj lenj fixture")).kubeconfig);
    const { clientCertificateData: _, clientKeyData: __, ...anonymous } = config;
    const [channel, stranger, client] = [new ServiceChannel(config), new ServiceChannel(anonymous), await createApiClient(config)];
    const ref = { ...resources.pods, namespace: "default", name: "app", subresource: "" };
    const request = { ref, resourceVersion: "", accept: ContentType.CONTENT_TYPE_MESSAGE };
    try {
      expect((await client.list(resources.pods, { namespace: "default" })).items).toMatchObject([{ metadata: { name: "app" } }]);
      const object = await channel.unary(ResourceServiceService.get, request);
      // A bare message begins with its metadata, and that with its name.
      expect(Buffer.from(object.data).subarray(0, 8).toString()).toContain("\n\x03app");
      const options = { dryRun: true, fieldManager: "", fieldValidation: "" };
      await channel.unary(ResourceServiceService.update, { ref, object, options });
      await expect(stranger.unary(ResourceServiceService.get, request)).rejects.toThrow('User "system:anonymous" cannot get');
      const events = channel.stream(ResourceServiceService.watch, [WatchRequest.fromPartial(request)]);
      expect((await events.next()).value).toMatchObject({ type: WatchEvent_Type.ADDED, contentType: request.accept });
      await events.return();
      const log = channel.stream(PodServiceService.logs, [LogsRequest.fromPartial(ref)]);
      expect(String((await log.next()).value?.data)).toContain("Listening on 8080");
      await log.return();
      const start = { ...ref, container: "", command: ["sh", "-c", "cat; exit 3"], stdin: true, tty: false };
      const inputs = [{ message: { $case: "start", value: start } }, { message: { $case: "stdin", value: Buffer.from("hi") } }] as const;
      const outputs = [];
      for await (const { message } of channel.stream(PodServiceService.exec, inputs)) outputs.push(message?.value);
      expect([String(outputs[0]), outputs[1]]).toMatchObject(["hi", { code: 3 }]);
    } finally {
      for (const one of [channel, stranger, client]) await one.close();
    }
  });

  it("remembers the directory, and keeps its volumes", async () => {
    await reader.type("lenj down");
    expect(await reader.type("lenj up")).toContain("upstream: Kubernetes 1.34.3");
    await eventually("the file", async () => (await failure("kubectl exec app -- cat /data/file")) === "kept\n", 120_000);
  });

  it("creates a kind cluster, with the etcd of the PATH", async () => {
    await reader.type("lenj down --purge");
    mkdirSync(`${reader.folder}/links`);
    for (const name of readdirSync(`${prefix}/bin`).filter((one) => one.startsWith("kube")))
      symlinkSync(`${prefix}/bin/${name}`, `${reader.folder}/links/${name}`);
    writeFileSync(`${reader.folder}/options.yaml`, "upstream: links\n");
    await reader.type("export KUBECONFIG=$PWD/kind.kubeconfig LENJ_KIND_OPTIONS=options.yaml");
    expect(await reader.type("lenj kind create cluster")).toMatch(/etcd \S+ from \/(?!.*links)/);
    expect(await reader.type("kubectl get nodes")).toMatch(/^kind-control-plane +Ready +control-plane .* v1\.34\.3$/m);
    await deploy();
    await reader.type("lenj kind delete cluster");
  });
}, [binaries, "containerd", "etcd"]);
