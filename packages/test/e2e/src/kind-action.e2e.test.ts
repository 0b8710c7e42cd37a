// deploy/kind-action, run by an ordinary user as on GitHub's runners. The runner has its own network and /etc/hosts, so it has the default ports.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { writeToolImage } from "./image-archive.js";
import { asOrdinaryUser, describeLab, repository, run } from "./lab.js";

jest.setTimeout(300_000);

const action = `${repository}deploy/kind-action`;
/** The user may write the runner's /etc/hosts. The test runs the other commands later, as root. */
const sudo = '#!/bin/sh\nshift\nif [ "$1" = tee ]; then exec "$@"; fi\necho "$@" >> "$HOME/as-root"\n';
const cluster = {
  kind: "Cluster",
  apiVersion: "kind.x-k8s.io/v1alpha4",
  nodes: [{ role: "control-plane", extraPortMappings: [80, 443].map((port) => ({ containerPort: port, hostPort: port })) }],
};

describeLab("the GitHub Action", () => {
  let home: string;
  let runner: ChildProcess;

  const enter = async (command: readonly string[]): Promise<string> => {
    const files = Object.fromEntries(["PATH", "ENV", "OUTPUT", "STATE"].map((name) => [`GITHUB_${name}`, `${home}/${name}`]));
    const PATH = `${home}/bin:${repository}node_modules/.bin:${process.env["PATH"]}`;
    const env = { ...files, PATH, RUNNER_TEMP: home, KUBECONFIG: `${home}/config`, LENJ_EGRESS: "off", LENJ_PULL_THROUGH: "off" };
    const { code, stdout, stderr } = await run("nsenter", [`--target=${runner.pid}`, "--net", "--mount", ...command], {
      env,
      timeoutMs: 240_000,
    });
    if (code !== 0) throw new Error(`${command.at(-1)} exited with ${code}:\n${stdout}${stderr}`);
    return stdout;
  };
  const step = (script: string): Promise<string> =>
    enter([...asOrdinaryUser(home), "bash", "-ec", `cd; export XDG_RUNTIME_DIR=$HOME PATH=$(tail -1 PATH):$PATH; ${script}`]);
  const outputOf = (pod: string, image: string, command: string): Promise<string> =>
    step(`kubectl run ${pod} --image=${image} --restart=Never --command -- ${command} >&2
      kubectl wait --for=jsonpath={.status.phase}=Succeeded pod/${pod} --timeout=60s >&2 || kubectl describe pod ${pod}; kubectl logs ${pod}`);

  beforeAll(async () => {
    home = mkdtempSync(`${tmpdir()}/lenj-action-`);
    mkdirSync(`${home}/bin`);
    writeFileSync(`${home}/bin/sudo`, sudo, { mode: 0o755 });
    for (const [name, text] of Object.entries({
      hosts: "127.0.0.1 localhost",
      PATH: "",
      config: "",
      "kind.json": JSON.stringify(cluster),
    })) {
      writeFileSync(`${home}/${name}`, text);
      chmodSync(`${home}/${name}`, 0o666);
    }
    const script = 'ip link set lo up && mount --bind "$0" /etc/hosts && echo ready && exec sleep 1h';
    const started = spawn("unshare", ["--net", "--mount", "sh", "-c", script, `${home}/hosts`]);
    runner = started;
    await once(started.stdout, "data");
  });
  afterAll(async () => {
    await step("lenj kind delete clusters --all").finally(() => runner.kill());
    rmSync(home, { recursive: true, force: true });
  });

  it("allows the ports of any cluster when it only installs", async () => {
    await step(`INPUT_INSTALL_ONLY=true node ${action}/main.mjs`);
    await enter(["sh", "-ec", `grep ^sysctl.*net.ipv4 ${home}/as-root | sh -e`]);
    await step(`node -e 'for (const port of [80, 443]) net.createServer().listen(port).unref()'`);
    expect(await step("kind get clusters")).toBe("");
  });

  it("serves a registry under its default name to the runner, to nodes and to builds in pods", async () => {
    await step(`INPUT_CONFIG=kind.json INPUT_REGISTRY=true node ${action}/main.mjs`);
    expect(readFileSync(`${home}/OUTPUT`, "utf8")).toBe("LOCAL_REGISTRY=kind-registry:5000\n");
    expect(await step("kubectl get -n kube-public cm local-registry-hosting -o 'jsonpath={.data.*}'")).toBe(
      'host: "kind-registry:5000"\nhostFromClusterNetwork: "kind-registry:5000"\n',
    );
    expect(await step("ss -Hltn '( sport = 80 or sport = 443 )' | wc -l")).toBe("2\n");

    const archive = writeToolImage(home, "pushed");
    for (const name of ["kind-registry:5000/app:1", "localhost:5000/other:1"])
      await step(`skopeo --insecure-policy copy -q --dest-tls-verify=false docker-archive:${archive} docker://${name}`);
    for (const name of ["app", "other"])
      expect(await outputOf(name, `kind-registry:5000/${name}:1`, "/busybox cat /version")).toBe("pushed");

    const build = `const url = "http://kind-registry:5000/v2/app/manifests/";
      const body = await (await fetch(url + "1")).text();
      console.log((await fetch(url + "built", { method: "PUT", body })).status)`;
    expect(await outputOf("build", "lenj.local/web:1", `node --input-type=module -e '${build}'`)).toBe("201\n");
    expect(await outputOf("built", "kind-registry:5000/app:built", "/busybox cat /version")).toBe("pushed");

    const foreign = `http.get("http://127.0.0.1:5000/v2/", { headers: { host: "site.example:5000" } }, (r) => console.log(r.resume().statusCode))`;
    expect(await step(`node -e '${foreign}'`)).toBe("403\n");
  });

  it("deletes the cluster after the job", async () => {
    await step(`env "STATE_$(cat STATE)" node ${action}/post.mjs`);
    expect(await step("lenj list 2>&1")).toContain("No labs");
  });
}, ["root", "busybox", "skopeo"]);
