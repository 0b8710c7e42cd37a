// The built-in kubectl on a virtual lab, whose pods log and run commands, and where every wait must pass in virtual time.
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describeNeeding } from "@lenj/base/testing";
import { type RawTransport, readBody } from "@lenj/client/raw/transport";
import { createKubectl, type Kubectl } from "@lenj/kubectl/kubectl";
import { inputOf } from "@lenj/shell/process";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import { startVirtualLab } from "@lenj/virtual-lab/virtual-lab";
import { openTerminal, readScript, realKubectl, referenceKubectl, type Terminal } from "./harness.js";

const image = "--image=lenj.local/web:1";
let lab: VirtualLab;
let kubectl: Kubectl;
let run: Terminal;
let edit: (text: string) => string;

async function output(line: string): Promise<string> {
  const { stdout, ...rest } = await run(line);
  expect(rest).toEqual({ stderr: "", code: 0 });
  return stdout;
}

beforeAll(async () => {
  lab = await startVirtualLab({ seed: 1, nodes: 2 });
  kubectl = createKubectl({ transport: lab.user.transport, edit: async (text) => edit(text) });
  const terminal = openTerminal({ kubectl }, lab.clock);
  run = (line, streams) => lab.finish(terminal(line, streams));
  await output(`kubectl apply -f talker.yaml && kubectl create deploy web ${image} && kubectl rollout status deploy/web && sleep 35`);
});
afterAll(() => lab.close());

describeNeeding([referenceKubectl], "logs and top, compared with the real kubectl while time stands still", () => {
  const server = createServer(({ url: path = "", headers: { accept = "" } }, response) => {
    lab.observer.transport
      .request({ method: "GET", path, headers: { accept } })
      .then(async (result) => response.writeHead(result.status, result.headers).end(await readBody(result)))
      .catch(() => response.destroy());
  });
  let directory: string;
  beforeAll(async () => {
    await once(server.listen(0, "127.0.0.1"), "listening");
    directory = mkdtempSync(join(tmpdir(), "lenj-kubectl-"));
    const clusters = [{ name: "lab", cluster: { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` } }];
    const contexts = [{ name: "lab", context: { cluster: "lab" } }];
    writeFileSync(join(directory, "kubeconfig"), JSON.stringify({ clusters, contexts, "current-context": "lab" }));
  });
  afterAll(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });

  for (const line of readScript("observe.sh"))
    it(line, async () => {
      const expected = await openTerminal({ kubectl: realKubectl(join(directory, "kubeconfig")) })(line);
      expect(await openTerminal({ kubectl: createKubectl(lab.observer) })(line)).toEqual(expected);
      expect(expected.code !== 0).toBe(line.endsWith("# fails"));
    });
});

it.each([
  ["ro", ["rollout"]],
  ["rollout re", ["restart", "resume"]],
  ["get depl", ["deployments"]],
  ["get deploy ", ["web"]],
  ["scale deploy/", ["deploy/web"]],
  ["logs t", ["talker"]],
  ["drain ", ["node-1", "node-2"]],
  ["get -n kube-s", ["kube-system"]],
  ["-n kube-system get svc kube-d", ["kube-dns"]],
  ["get pods --show-l", ["--show-labels"]],
  ["get pods -o j", ["json", "jsonpath", "jsonpath-as-json"]],
  ["get nonsense ", []],
])("completes %j", async (line, candidates) => {
  expect(await kubectl.complete(line.split(" "), lab.observer.transport)).toEqual(candidates);
});

it.each([
  ["port-forward talker 80", 'the command "port-forward"'],
  ["proxy", 'the command "proxy"'],
  ["create -f app --edit", "the flag --edit"],
  ["--token other get pods", "the flag --token"],
  ["get pods -o xml", 'the output format "xml"'],
  ["delete pod talker -o yaml", 'the output format "yaml"'],
])("refuses %s without a request", async (line, what) => {
  const { steps } = lab;
  expect(await run(`kubectl ${line}`)).toEqual({ stdout: "", stderr: expect.stringContaining(`does not support ${what}`), code: 1 });
  expect(lab.steps).toBe(steps);
});

it.each([
  ["set-context other --cluster=lenj --user=jane", 'authenticates only as "admin"'],
  ["set-context other --cluster=far --user=admin", "reaches only https://127.0.0.1:6443"],
  ["delete-context other", 'context "other" does not exist'],
])("sends no request after config %s", async (change, reason) => {
  await output(`kubectl config ${change}`);
  const { steps } = lab;
  expect(await run("kubectl --context other get pods")).toEqual({ stdout: "", stderr: expect.stringContaining(reason), code: 1 });
  expect(lab.steps).toBe(steps);
});

it("sends a TokenRequest, and prints the token of the response", async () => {
  const requests: unknown[] = [];
  const transport: RawTransport = {
    exec: (request) => lab.user.transport.exec(request),
    async request({ method, path, body = "" }) {
      requests.push([method, path, JSON.parse(body).spec]);
      return { status: 201, headers: {}, body: inputOf('{"status":{"token":"a.b.c"}}') };
    },
  };
  const line = "kubectl create token ci -n team --duration=2h --audience=vault --bound-object-kind=Pod --bound-object-name=web";
  expect(await openTerminal({ kubectl: createKubectl({ transport }) })(line)).toEqual({ stdout: "a.b.c", stderr: "", code: 0 });
  const spec = { audiences: ["vault"], expirationSeconds: 7200, boundObjectRef: { apiVersion: "v1", kind: "Pod", name: "web" } };
  expect(requests).toEqual([["POST", "/api/v1/namespaces/team/serviceaccounts/ci/token", spec]]);
});

// The real kubectl writes the host's time into the condition, so the differential test cannot compare this.
it.each([
  ["approve", "deny", "Approved"],
  ["deny", "approve", "Denied"],
])("lets certificate %s decide once", async (verb, opposite, type) => {
  await output("kubectl create -f csr.yaml");
  const line = `certificatesigningrequest.certificates.k8s.io/jane ${type.toLowerCase()}\n`;
  expect(await output(`kubectl certificate ${verb} jane; kubectl certificate ${verb} -f csr.yaml`)).toBe(line + line);
  expect((await run(`kubectl certificate ${opposite} csr/jane`)).stderr).toContain(`"jane" is already ${type}`);
  expect(await output("kubectl get csr jane -o 'jsonpath={.status.conditions[*].type}'")).toBe(type);
  await output("kubectl delete csr jane");
});

it.each([
  ["components: [a]", 'does not support the key "components"'],
  ["labels: [{ fields: [] }]\\nresources: [pod.yaml]", 'does not support the key "fields" in labels'],
  ["resources: [.]", "cycle detected"],
  ["resources: [../pod.yaml]", "is not in or below '/k'"],
  ["resources: [pod.yaml, pod.yaml]", "already registered id"],
  ["resources: pod.yaml", "resources must be a list"],
  ["replicas: [{ name: a, count: 1 }]", "resource with name a does not match"],
  ["configMapGenerator: [{ name: a, behavior: merge }]", "cannot merge or replace"],
])("refuses the kustomization %s", async (text, reason) => {
  const result = await run(`mkdir -p k; cp pod.yaml k; echo '${text}' > k/kustomization.yaml; kubectl apply -k k`);
  expect(result).toEqual({ stdout: "", stderr: expect.stringContaining(reason), code: 1 });
});

it("dumps the cluster, and logs requests with -v=6", async () => {
  expect(await output("kubectl cluster-info dump")).toMatch(/"NodeList".*"kube-dns".*"talker"/s);
  expect((await run("kubectl get pod talker -v=6")).stderr).toContain('url="/api/v1/namespaces/default/pods/talker" status=200');
});

it("prints help and versions", async () => {
  expect(await output("kubectl options")).toContain("--kubeconfig=FILE");
  expect(JSON.parse(await output("kubectl version -o json"))).toHaveProperty("serverVersion.major", "1");
  expect(await output("kubectl")).toMatch(/rollout +status, history, undo/);
  expect(await output("kubectl help rollout undo")).toContain("--to-revision=N");
  expect(await output("kubectl version")).toMatch(/^Client Version: v1\..*\nServer Version: v1\./);
});

it("passes input to exec, and leaves raw mode afterwards", async () => {
  expect(await output("echo hello | kubectl exec -i deploy/web -- cat")).toBe("hello\n");
  const modes: boolean[] = [];
  const terminal = { setRawMode: (isRaw: boolean) => void modes.push(isRaw) };
  const result = await run("kubectl exec -it deploy/web -- sh", { terminal, stdin: inputOf("echo $((6*7))\rexit 4\r") });
  expect(result).toMatchObject({ stdout: expect.stringContaining("42\r\n"), code: 4 });
  expect(modes).toEqual([true, false]);
});

it("runs a command or a shell in a temporary pod", async () => {
  const temporary = `kubectl run tmp --rm -i --restart=Never ${image} --command --`;
  expect(await run(`${temporary} sh -c 'echo one; sleep 3; echo two; exit 3'`)).toEqual({
    stdout: 'one\ntwo\npod "tmp" deleted\n',
    stderr: "pod default/tmp terminated (Error)\n",
    code: 3,
  });
  expect(await output(`echo hostname | ${temporary} sh`)).toBe('tmp\npod "tmp" deleted\n');
  expect(await run(`echo lost | ${temporary} cat`)).toMatchObject({ stderr: expect.stringContaining("only to a shell"), code: 1 });
});

it.each([
  ["--restart=Never --image=busybox -- missing", /terminated \(StartError\)\n.*missing/],
  ["--image=busybox -- missing", /terminated \(StartError\)\n.*missing/],
  ["--image=missing:1 -- ls", /^Warning: container tmp: .*missing:1/],
])("says why run %s does not start", async (rest, reason) => {
  const { stderr, code } = await run(`kubectl run tmp --rm -i ${rest}`);
  expect(stderr).toMatch(reason);
  expect(code).not.toBe(0);
});

it("copies files and directories in both directions", async () => {
  await output("kubectl run box --image=busybox -- sleep 3600 && kubectl wait pod/box --for=condition=Ready");
  await output("mkdir -p tree/empty 'tree/a b' && echo one > 'tree/a b/c' && touch tree/.hidden");
  await output("kubectl cp tree box:/tmp && kubectl cp -n kube-system pod.yaml default/box:/tmp/renamed -c box");
  expect(await output("kubectl exec box -- cat '/tmp/tree/a b/c'")).toBe("one\n");
  await output("kubectl cp box:/tmp/tree back && kubectl cp box:/tmp/renamed new/file");
  expect(await output("cat new/file")).toBe(await output("cat pod.yaml"));
  expect(await output("cat 'back/a b/c' back/.hidden && test -d back/empty")).toBe("one\n");
  expect(await run("kubectl cp box:/missing lost")).toMatchObject({ stderr: expect.stringContaining("No such file"), code: 1 });
});

it("debugs a pod, a copy and a node, and attaches again", async () => {
  const debug = "kubectl debug -qi --profile=general --image=busybox";
  expect(await output(`${debug} box --target=box -- hostname`)).toBe("box\n");
  expect(await output(`echo 'echo $A' | ${debug} box -c shell --env=A=b`)).toBe("b\n");
  expect(await output("echo 'echo $A' | kubectl attach -i box -c shell")).toBe("b\n");
  expect(await output(`${debug} box --copy-to=copy -- hostname`)).toBe("copy\n");
  expect(await output(`echo 'test -d /host && echo mounted' | ${debug} node/node-2`)).toBe("mounted\n");
  expect(await output("kubectl get pods -l app.kubernetes.io/managed-by=kubectl-debug -o jsonpath={..nodeName}")).toContain("node-2");
  await output("kubectl delete pod box copy --now; kubectl delete pod -l app.kubernetes.io/managed-by=kubectl-debug --now");
});

it("applies without a warning after create --save-config", async () => {
  await output(
    "kubectl create cm saved --from-literal=a=b --save-config; kubectl create cm saved --dry-run=client -o yaml | kubectl apply -f -",
  );
  expect(await output("kubectl get cm saved -o jsonpath={.data}")).toBe("");
});

it("keeps the changes of --kubeconfig in its file", async () => {
  await output("kubectl config view --raw > copy.conf; kubectl --kubeconfig copy.conf config set-context --current -n kube-system");
  expect(await output("kubectl --kubeconfig copy.conf get svc kube-dns -o name")).toBe("service/kube-dns\n");
  expect(kubectl.namespace()).toBe("default");
  expect((await run("kubectl --kubeconfig other.kubeconfig get pods")).stderr).toContain("has another server");
});

it.each([
  ["{{if .kind}}", "{{if}} has no {{end}}"],
  ["{{.kind", "unclosed action"],
  ["{{slice .kind 1}}", 'unexpected "slice"'],
  ["{{.metadata.a-b}}", 'unexpected ".metadata.a-b"'],
  ["{{$a}}", 'undefined variable "$a"'],
  ["{{eq .kind 1}}", "incompatible types"],
])("refuses the template %s", async (template, reason) => {
  expect(await run(`kubectl get deploy web --template='${template}'`)).toEqual({
    stdout: "",
    stderr: expect.stringContaining(reason),
    code: 1,
  });
});

it("opens the editor again after a mistake", async () => {
  const shown: string[] = [];
  edit = (text) => text.replace(/(?<=^ +)replicas: .*/m, shown.push(text) === 1 ? "replicas: -1" : "replicas: 2");
  expect(await output("kubectl edit deploy web")).toBe("deployment.apps/web edited\n");
  expect(shown[1]).toContain('# The Deployment "web" is invalid: spec.replicas');
  expect(await output("kubectl get deploy web -o jsonpath={.spec.replicas}")).toBe("2");
});

it("repeats scale --current-replicas after a conflict", async () => {
  await output(`kubectl create deploy raced ${image}`);
  let patches = 0;
  const transport: RawTransport = {
    exec: (request) => lab.user.transport.exec(request),
    async request(request) {
      if (request.method === "PATCH" && patches++ === 0) await openTerminal({ kubectl }, lab.clock)("kubectl label deploy raced a=b");
      return lab.user.transport.request(request);
    },
  };
  const scaling = openTerminal(
    { kubectl: createKubectl({ transport }) },
    lab.clock,
  )("kubectl scale deploy raced --current-replicas=1 --replicas=0");
  expect(await lab.finish(scaling)).toEqual({ stdout: "deployment.apps/raced scaled\n", stderr: "", code: 0 });
  expect(patches).toBeGreaterThan(1);
  await output("kubectl delete deploy raced");
});

it("times out on the lab's clock", async () => {
  const startMs = lab.clock.monotonicMs();
  expect((await run("kubectl wait --for=delete pod/talker --timeout=5s")).stderr).toBe(
    "error: timed out waiting for the condition on pods/talker\n",
  );
  expect(Math.round((lab.clock.monotonicMs() - startMs) / 1000)).toBe(5);
});

it("restarts a Deployment, and follows the rollout across an API server restart", async () => {
  await output("kubectl rollout restart deploy/web");
  let killed: Promise<unknown> | undefined;
  const lines: string[] = [];
  const stdout = (line: string): void => {
    lines.push(line);
    killed ??= lab.user.lab.inject({ type: "kill", target: "apiserver-1" });
  };
  expect(await run("kubectl rollout status deploy/web", { stdout })).toMatchObject({ stderr: "", code: 0 });
  await killed;
  expect([lines[0], lines.at(-1)]).toEqual([expect.stringMatching(/^Waiting/), 'deployment "web" successfully rolled out\n']);
  expect(await output("kubectl rollout history deploy/web")).toMatch(/^2 /m);
});

it("retries evictions until a PodDisruptionBudget allows them", async () => {
  await output(
    "kubectl create pdb web --selector=app=web --min-available=2 && kubectl wait pdb/web --for=jsonpath={.status.currentHealthy}=2",
  );
  const drain = "kubectl drain node-1 node-2 --pod-selector=app=web";
  expect(await run(`${drain} --timeout=1s`)).toMatchObject({ stderr: expect.stringContaining("global timeout reached: 1s"), code: 1 });
  expect(await run(`sleep 2 && kubectl delete pdb web & ${drain}`)).toMatchObject({
    stderr: expect.stringContaining("will retry after 5s"),
    code: 0,
  });
  expect(await output("kubectl get pods -l app=web --field-selector spec.nodeName!= -o name")).toBe("");
  await output("kubectl wait --for=create pods -l app=web --field-selector status.phase=Pending");
});

it("waits until a deleted pod is gone", async () => {
  expect(await output("kubectl delete pod talker --grace-period=3; kubectl get pod talker --ignore-not-found")).toBe(
    'pod "talker" deleted\n',
  );
});
