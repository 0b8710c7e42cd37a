// docs/how-to/configure.md with its own files, and restoring an etcd backup.
import { generateKeyPairSync, sign } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { describeLab, eventually, type Lab } from "./lab.js";
import { readPage } from "./page.js";
import { Reader } from "./reader.js";

jest.setTimeout(240_000);

describeLab("a lab with component settings", () => {
  let reader: Reader;
  let lab: Lab;

  beforeAll(async () => {
    reader = new Reader();
    for (const [name, text] of readPage("docs/how-to/configure.md").files) writeFileSync(`${reader.folder}/${name}`, text);
    await reader.type(
      "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=issuer -addext subjectAltName=IP:10.200.1.1 -keyout issuer.key -out issuer-ca.crt",
    );
    lab = await reader.bringUp(
      ["lenj up --component-arg apiserver:--event-ttl=5m", "lenj up --config components.yaml"],
      "--compact --nodes 2",
    );
    await reader.type("export KUBECONFIG=$PWD/.lenj/kubeconfig");
    await lab.must(["wait", "--for=create", "serviceaccount/default", "--timeout=100s"]);
  });
  afterAll(() => reader.close());

  it("audits and encrypts Secrets", async () => {
    await reader.type("kubectl create secret generic password --from-literal=value=swordfish");
    const line = await eventually("an audit event", () => reader.type("grep password audit.log"));
    expect(JSON.parse(line)).toMatchObject({ verb: "create", level: "Metadata", objectRef: { resource: "secrets" } });
    const stored = await reader.type('eval "$(lenj env)" && etcdctl get /registry/secrets/default/password');
    expect(stored).toContain("k8s:enc:aescbc:v1:first");
    expect(stored).not.toContain("swordfish");
  });

  it("runs another admission plugin", async () =>
    expect(await reader.type("kubectl run admitted --image=lenj.local/web:1 --dry-run=server -o jsonpath={..imagePullPolicy}")).toBe(
      "Always",
    ));

  it("configures all kubelets, and one of them", async () => {
    const { kubeletconfig } = JSON.parse(await reader.type("kubectl get --raw /api/v1/nodes/node-1/proxy/configz"));
    expect(kubeletconfig).toMatchObject({ maxPods: 20, evictionHard: { "memory.available": "200Mi" }, clusterDNS: ["10.96.0.10"] });
    expect(await lab.must(["get", "nodes", "-l", "disk=ssd", "-o", "name"])).toBe("node/node-1\n");
  });

  it("schedules with a second profile", async () => {
    const containers = [{ name: "app", image: "lenj.local/pause:1", resources: { requests: { cpu: "200m", memory: "200Mi" } } }];
    const spec = { schedulerName: "packing", containers };
    const items = ["a", "b", "c"].map((name) => ({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec }));
    await lab.apply(JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    await lab.must(["wait", "--for=condition=PodScheduled", "pods", "--all", "--timeout=100s"]);
    expect(await lab.must(["get", "pods", "-o", "jsonpath={..nodeName}"])).toMatch(/^(node-\d) \1 \1$/);
  });

  it("accepts the ID tokens of an issuer in the lab", async () => {
    const issuer = "https://10.200.1.1:32000";
    const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const document = JSON.stringify({ issuer, jwks_uri: `${issuer}/keys`, keys: [publicKey.export({ format: "jwk" })] });
    const [key, cert] = ["issuer.key", "issuer-ca.crt"].map((name) => readFileSync(`${reader.folder}/${name}`, "utf8"));
    const server = `https.createServer(${JSON.stringify({ key, cert })}, (_, response) => response.end('${document}')).listen(8443)`;
    await lab.must(["run", "issuer", "--image=lenj.local/web:1", "--labels=app=issuer", "--command", "--", "node", "-e", server]);
    await lab.must(["create", "service", "nodeport", "issuer", "--tcp=8443", "--node-port=32000"]);
    await lab.must(["wait", "--for=condition=Ready", "pod/issuer", "--timeout=100s"]);
    const claims = { iss: issuer, aud: "kubectl", email: "dev@example.com", exp: Math.floor(Date.now() / 1000) + 3600 };
    const signed = [{ alg: "RS256" }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
    const TOKEN = `${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}`;
    await reader.type("kubectl config set-credentials oidc --token=TOKEN", { TOKEN });
    expect(await eventually("a login", () => reader.type("kubectl --user=oidc auth whoami"), 100_000)).toContain("dev@example.com");
  });

  it("is restored from etcdctl's backup, and keeps its settings", async () => {
    await reader.type('eval "$(lenj env)" && etcdctl snapshot save lab.db');
    await lab.must(["delete", "secret", "password"]);
    const later = await lab.must(["create", "configmap", "later", "-o", "jsonpath={.metadata.resourceVersion}"]);
    await expect(reader.type("lenj restore audit.log")).rejects.toThrow("Cannot restore audit.log");
    await lab.must(["get", "configmap", "later"]);

    await reader.type("lenj restore lab.db");
    expect(await lab.must(["get", "secret", "password", "-o", "jsonpath={.data.value}"])).toBe(btoa("swordfish"));
    const again = await lab.must(["create", "configmap", "later", "-o", "jsonpath={.metadata.resourceVersion}"]);
    expect(Number(again)).toBeGreaterThan(Number(later));
    await expect(reader.type("lenj up --reset-components")).rejects.toThrow("up with different component settings");
  });

  it("refuses wrong settings before it creates anything", async () => {
    const refusals = {
      "--component-arg kubelet:--maxpods=1": "Cannot configure kubelet: unknown flag --maxpods",
      "--component-arg node-9/kubelet:--v=4": "the lab has no such process",
      "--component-arg scheduler:--config=absent.yaml": `does not exist: ${reader.folder}/absent.yaml`,
      "--component-binary scheduler:./audit.log": "is not an executable file",
    };
    for (const [flags, message] of Object.entries(refusals))
      await expect(reader.type(`lenj --name wrong up ${flags}`)).rejects.toThrow(message);
    expect(existsSync(`${reader.folder}/home/.local/state/lenj/named/wrong`)).toBe(false);
  });

  it("says that the store is over its quota, and recovers in both ways of the troubleshooting page", async () => {
    await reader.type("lenj down --purge");
    await reader.bringUp(["lenj up --component-arg store:--quota-backend-bytes=4000000"], "--compact --nodes 1");
    writeFileSync(`${reader.folder}/large`, "x".repeat(900_000));
    const fill = async (): Promise<void> => {
      const refused = reader.type("for n in 1 2 3 4 5; do kubectl create configmap large-$n --from-file=large; done");
      await expect(refused).rejects.toThrow("etcdserver: mvcc: database space exceeded");
    };
    await fill();
    await eventually("the alarm", async () => (await lab.lenj("status")).stdout.includes("NOSPACE: restart the lab with a larger"));
    await reader.type("kubectl delete configmap large-1 large-2 large-3 large-4 large-5 --ignore-not-found");
    const { header } = JSON.parse(await reader.type('eval "$(lenj env)" && etcdctl get none -w json'));
    await reader.type('eval "$(lenj env)" && etcdctl compact --physical REVISION && etcdctl defrag && etcdctl alarm disarm', {
      REVISION: String(header.revision),
    });
    await eventually("a write", () => reader.type("kubectl create configmap compacted"));
    await fill();
    await reader.type("lenj down");
    await reader.bringUp(["lenj up --component-arg store:--quota-backend-bytes=4000000000"]);
    await reader.type("kubectl create configmap raised --from-file=large");
  });

  it("starts from a kind configuration, on etcd", async () => {
    await reader.type("lenj down --purge");
    const nodes = [{ role: "control-plane" }, { role: "worker", labels: { tier: "front" } }];
    writeFileSync(`${reader.folder}/kind.yaml`, JSON.stringify({ apiVersion: "kind.x-k8s.io/v1alpha4", kind: "Cluster", nodes }));
    await reader.bringUp(["lenj up --config kind.yaml", "lenj up --component-binary store:etcd"], "--compact");
    expect(await lab.must(["get", "nodes", "-o", "jsonpath={..labels.tier}"])).toBe("front");
    expect(existsSync(`${lab.state}/hosts/store-1/member/snap/db`)).toBe(true);
  });
}, ["etcd", "etcdctl", "openssl"]);
