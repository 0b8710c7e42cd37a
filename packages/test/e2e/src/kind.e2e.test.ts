// docs/how-to/kind.md
import { spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { freePort } from "@lenj/base/testing";
import { busyboxLayer, RealRegistry } from "@lenj/runtime/testing";
import { writeToolImage } from "./image-archive.js";
import { describeLab, eventually, stop } from "./lab.js";
import { Reader } from "./reader.js";

const clusterFile = (tcp: number, udp: number): string => `
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
networking: { apiServerAddress: 127.0.0.2 }
nodes:
  - role: control-plane
    kubeadmConfigPatches:
      - "{ kind: ClusterConfiguration, apiServer: { extraArgs: { audit-log-path: /var/log/kubernetes/audit.log, audit-policy-file: /usr/share/lenj/policy.yaml } } }"
      - "{ kind: ClusterConfiguration, etcd: { local: { extraArgs: { listen-metrics-urls: 'http://0.0.0.0:2382' } } } }"
    extraMounts: [{ hostPath: policy.yaml, containerPath: /usr/share/lenj/policy.yaml }]
  - role: worker
    extraMounts: [{ hostPath: created, containerPath: /mnt/data }, { hostPath: static.yaml, containerPath: /etc/kubernetes/manifests/a.yaml }]
    extraPortMappings:
      - { containerPort: 80, hostPort: ${tcp}, listenAddress: 127.0.0.1 }
      - { containerPort: 81, hostPort: ${udp}, listenAddress: 127.0.0.1, protocol: UDP }
`;

const echo = "const s = dgram.createSocket('udp4', (data, to) => s.send(data, to.port, to.address)).bind(8081)";
const manifests = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: web }
spec:
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }, { name: host, hostPath: { path: /mnt/data } }]
  containers:
    - name: web
      image: lenj.local/web:1
      ports: [{ containerPort: 8080, hostPort: 80 }]
      volumeMounts: [{ name: data, mountPath: /data }, { name: host, mountPath: /host }]
      securityContext: { runAsUser: 0 }
    - { name: echo, image: "lenj.local/web:1", command: [node, -e, "${echo}"], ports: [{ containerPort: 8081, hostPort: 81, protocol: UDP }] }
`;

describeLab("lenj kind", () => {
  let reader: Reader;
  let [tcp, udp] = [0, 0];
  const failure = (command: string) => reader.type(command).catch((error: Error) => error.message);
  const write = (name: string, text: string) => writeFileSync(`${reader.folder}/${name}`, text);

  beforeAll(async () => {
    reader = new Reader().rootlessIfRequested();
    [tcp, udp] = [await freePort(), await freePort()];
    await reader.type("lenj kind install bin");
    await reader.type('export PATH="$PWD/bin:$PATH"');
    await reader.type("export KUBECONFIG=$PWD/missing:$PWD/config");
  });
  afterAll(() => reader.close(), 120_000);

  it("says that it is Lenj, and replaces no other kind", async () => {
    expect(await reader.type("kind version")).toMatch(/^kind v0\.\d+\.\d+ Lenj\/\S+ linux\/\w+\n$/);
    await reader.type("mkdir real; echo real > real/kind; lenj kind install bin");
    expect(await failure("lenj kind install real")).toContain("Lenj did not write it");
    expect(readFileSync(`${reader.folder}/real/kind`, "utf8")).toBe("real\n");
  });

  it("leaves nothing of a cluster that cannot start", async () => {
    write("bad.yaml", "{ kind: Cluster, apiVersion: kind.x-k8s.io/v1alpha4, featureGates: { NoSuchGate: true } }");
    expect(await failure("kind create cluster --config=- < bad.yaml")).toMatch(
      /ended with 1:.*ERROR: failed to create cluster: .*NoSuchGate/s,
    );
    expect(await reader.type("kind get clusters 2> /dev/null; kind -q delete cluster")).toBe("");
    expect(await failure("kind get kubeconfig")).toContain("ERROR: could not locate any control plane nodes");
  }, 120_000);

  it("creates clusters in parallel, and each only once", async () => {
    write("cluster.yaml", clusterFile(tcp, udp));
    write("policy.yaml", "{ apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: Metadata, resources: [{ resources: [pods] }] }] }");
    write(
      "static.yaml",
      "{ apiVersion: v1, kind: Pod, metadata: { name: static }, spec: { containers: [{ name: a, image: lenj.local/web:1 }] } }",
    );
    write("options.yaml", "kubernetes-version: '1.34'");
    const said = await Promise.all([
      reader.type("kind create cluster --name e2e --image kindest/node:v1.35.0", {
        "kind create": "LENJ_KIND_OPTIONS=options.yaml kind create",
      }),
      ...[1, 2].map(() => failure("KIND_CLUSTER_NAME=two kind create cluster --config cluster.yaml --wait=1m --retain=false")),
    ]);
    expect(said.filter((text) => text.includes('node(s) already exist for a cluster with the name "two"'))).toHaveLength(1);
    expect(said.join().match(/WARNING.*/g)).toEqual([
      "WARNING: kubernetes-version in options.yaml is ignored, because this cluster has 1.35",
    ]);
    expect(await reader.type("kind --name two get nodes")).toBe("two-control-plane\ntwo-worker\n");
    expect(await reader.type("kind get clusters")).toBe("e2e\ntwo\n");
    expect(await reader.type("kind get nodes -A")).toBe("e2e-control-plane\ntwo-control-plane\ntwo-worker\n");
    expect(await reader.type("kubectl config get-contexts -o name")).toBe("kind-e2e\nkind-two\n");
    expect(existsSync(`${reader.folder}/missing`)).toBe(false);
    await reader.type("kind export kubeconfig -n=e2e");
    expect(await reader.type("kubectl config view --minify | grep server")).toMatch(/^ +server: https:\/\/127.0.0.1:\d+\n$/);
    expect(await reader.type("kubectl get nodes")).toMatch(/e2e-control-plane +Ready +control-plane .* v1\.35\./);
    const taints = "get nodes -o jsonpath={..taints..key}";
    expect(await reader.type(`kubectl ${taints}; echo; kubectl --context kind-two ${taints}`)).toBe(
      "\nnode-role.kubernetes.io/control-plane",
    );
  }, 300_000);

  it("has the file's ports and mounts, and a StorageClass that waits for a pod", async () => {
    write("web.yaml", manifests);
    await reader.type(
      "kind export kubeconfig -n two; kubectl apply -f web.yaml; kubectl wait --for=condition=Ready pod/web --timeout=120s",
    );
    await reader.type("kubectl wait --for=create pod/static-two-worker --timeout=60s");
    expect(await reader.type("kubectl exec web -c web -- wget -qO- http://two-control-plane:2382/metrics")).toContain(
      "etcd_server_has_leader 1",
    );
    expect(await reader.type("kubectl cluster-info")).toContain("https://127.0.0.2:");
    expect(await reader.type("kubectl get pvc data -o jsonpath={.metadata.annotations}")).toContain('selected-node":"two-worker');
    await eventually("the TCP mapping", () =>
      fetch(`http://127.0.0.1:${tcp}/`).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
    const client = createSocket("udp4");
    const timer = setInterval(() => client.send("ping", udp, "127.0.0.1"), 200);
    const [response] = await once(client, "message", { signal: AbortSignal.timeout(60_000) }).finally(() => {
      clearInterval(timer);
      client.close();
    });
    expect(String(response)).toBe("ping");
    await reader.type(`kubectl exec web -c web -- node -e "fs.writeFileSync('/host/file', '')"`);
    expect(readdirSync(`${reader.folder}/created`)).toEqual(["file"]);
    expect(await failure("lenj --name kind-two shell two-control-plane ls /mnt/data")).toContain("No such file");
  }, 300_000);

  it("drops the fields of gates that upstream has off", async () => {
    const template = { metadata: { labels: { a: "b" } }, spec: { containers: [{ name: "a", image: "a" }] } };
    const spec = { selector: { matchLabels: { a: "b" } }, template, updateStrategy: { rollingUpdate: { maxUnavailable: 2 } } };
    write("set.json", JSON.stringify({ apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "a" }, spec }));
    expect(await reader.type("kubectl create -f set.json --dry-run=server -o jsonpath={..rollingUpdate}")).toBe('{"partition":0}');
  });

  it.each(["e2e", "two"])(
    "lets a pod use the internal kubeconfig of %s",
    async (name) => {
      const config = await reader.type(`kind get kubeconfig --internal --name ${name}`);
      const field = (key: string) => new RegExp(`${key}: (.*)`).exec(config)?.[1];
      const [ca, cert, key] = ["authority", "client-certificate", "client-key"].map((one) => atob(field(`${one}-data`) ?? ""));
      write(
        "get.js",
        `https.get("${field("server")}/api/v1/nodes", ${JSON.stringify({ ca, cert, key })}, (body) => body.pipe(process.stdout))`,
      );
      expect(await reader.type('kubectl exec web -c web -- node -e "$(cat get.js)"')).toContain(`"name":"${name}-control-plane"`);
    },
    120_000,
  );

  it("gives a fork its own context, and leaves the original's alone", async () => {
    const servers = () => reader.type(`kubectl config view -o jsonpath='{range .clusters[*]}{.name} {.cluster.server}{"\\n"}{end}'`);
    const [before, current] = [await servers(), await reader.type("kubectl config current-context")];
    await reader.type("lenj --name kind-two snapshot save one && lenj --name kind-two fork one --name kind-copy");
    try {
      await reader.type("kind export kubeconfig --name copy && kubectl --context kind-copy create configmap only-in-copy");
      expect(await failure("kubectl --context kind-two get configmap only-in-copy")).toContain("NotFound");
      expect(await failure("kind get kubeconfig --internal --name copy")).toContain('it is a fork of "two"');
    } finally {
      await reader.type(`kind delete cluster --name copy && kubectl config use-context ${current.trim()}`);
    }
    expect(await servers()).toBe(before);
  }, 180_000);

  it("loads an image from Docker, also into a cluster that has stopped", async () => {
    const socket = `unix://${reader.folder}/docker.sock`;
    const places = [`--data-root=${reader.folder}/docker`, `--exec-root=${reader.folder}/exec`, `--pidfile=${reader.folder}/docker.pid`];
    const flags = [`--host=${socket}`, "--group=nogroup", "--storage-driver=vfs", "--bridge=none", "--iptables=false", ...places];
    const docker = spawn("unshare", ["--net", "--mount", "dockerd", ...flags], { stdio: "ignore" });
    try {
      await reader.type(`export DOCKER_HOST=${socket}`);
      const archive = writeToolImage(reader.folder, "tool");
      expect(await reader.type(`kind load -n two image-archive <(cat ${archive})`)).toContain("example.com/tool:1");
      await eventually("Docker", async () => (await failure("docker info")).includes("Server Version"), 60_000);
      expect(await failure("kind load docker-image web:1 --name e2e")).toContain('ERROR: image: "web:1" not present locally');
      await reader.type(`tar -cC tool/rootfs . | docker import -c 'CMD ["/busybox", "sleep", "1d"]' - web:1; lenj --name kind-e2e down`);
      // Two commands find it stopped.
      await reader.type("kind load docker-image web:1 --name e2e", { "--name e2e": "--name e2e & kind get kubeconfig -n e2e; wait $!" });
    } finally {
      await stop(docker, "SIGTERM");
    }
    await reader.type("kind export kubeconfig --name e2e; kubectl run tool --image=web:1 --image-pull-policy=Never");
    expect(
      await reader.type("kubectl wait --for=condition=Ready pod/tool --timeout=120s && kubectl exec tool -- /busybox cat /version"),
    ).toMatch(/tool$/);
  }, 300_000);

  it("exports the logs of pods and nodes", async () => {
    for (const _ of ["a new directory", "the same"]) await reader.type("kind export logs logs --name e2e", { e2e: "two" });
    expect(
      await reader.type("find logs -type l; find logs/two-worker/containers -type f -name 'web_default_*.log' | sed 's/_.*//' | uniq"),
    ).toBe("logs/two-worker/containers/web\n");
    expect(readdirSync(`${reader.folder}/logs/two-worker/pods`)).toContainEqual(expect.stringMatching(/^default_web_/));
    expect(readFileSync(`${reader.folder}/logs/two-worker/kubelet.log`, "utf8")).not.toBe("");
    expect(readFileSync(`${reader.folder}/logs/two-control-plane/kubernetes/audit.log`, "utf8")).toContain('"name":"web"');
  }, 120_000);

  it("takes faults, and is deleted with its kubeconfig entries", async () => {
    await reader.type("lenj --name kind-e2e kill apiserver-1 --for 5s", { "5s": "5m" });
    expect(await failure("kubectl get nodes --request-timeout=2s")).toContain("ended with 1");
    await reader.type("kubectl config --kubeconfig other set-cluster kind-e2e --server https://127.0.0.1:1");
    await reader.type("kind delete cluster --name e2e", { kind: "KUBECONFIG=other:$KUBECONFIG kind" });
    expect(readFileSync(`${reader.folder}/other`, "utf8")).toContain("kind-e2e");
    expect(await reader.type("kubectl config get-contexts -o name")).toBe("kind-two\n");
    expect(await reader.type("kind delete clusters --all")).toContain('Deleted clusters: ["two"]');
    expect(await reader.type("lenj list")).toContain("No labs");
  }, 120_000);

  it("pulls from the registry of the local registry recipe, on loopback", async () => {
    const registry = await RealRegistry.start();
    const local = registry.host.replace("127.0.0.1", "localhost");
    const patch = `[plugins."io.containerd.grpc.v1.cri".registry.mirrors."${local}"]\nendpoint = ["http://kind-registry:5000"]`;
    write("recipe.yaml", JSON.stringify({ kind: "Cluster", apiVersion: "kind.x-k8s.io/v1alpha4", containerdConfigPatches: [patch] }));
    write("pull.yaml", "pull-through: true");
    try {
      await registry.push("app:1", [busyboxLayer()], { config: { Cmd: ["/bin/echo", "pulled"] } });
      expect(await reader.type("LENJ_KIND_OPTIONS=pull.yaml kind -q create cluster -n recipe --config recipe.yaml 2>&1")).toBe("");
      await reader.type(`kubectl run app --image=${local}/app:1 --restart=Never`);
      expect(await reader.type("kubectl wait --for=jsonpath={.status.phase}=Succeeded pod/app --timeout=90s; kubectl logs app")).toMatch(
        /pulled\n$/,
      );
    } finally {
      await Promise.all([reader.type("kind delete cluster -n recipe"), registry.close()]);
    }
  }, 300_000);
}, ["busybox", "docker", "dockerRegistry"]);
