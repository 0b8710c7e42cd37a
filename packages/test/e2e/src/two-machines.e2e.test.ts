// Two machines, each a network namespace with a link to the other: one has a lab, the other joins it. The lab has addresses of both families.
// See docs/how-to/nodes.md.
import { type ChildProcess, spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describeLab, eventually, lenjProgram, type Outcome, repository, run, stop } from "./lab.js";

/** A machine ends with its process, which ends with this one. */
class Machine {
  readonly #process: ChildProcess = spawn("unshare", ["--net", "cat"], { stdio: ["pipe", "ignore", "inherit"] });

  constructor(readonly state: string) {}

  get pid(): string {
    return String(this.#process.pid);
  }

  isApart(): boolean {
    return readlinkSync(`/proc/${this.pid}/ns/net`) !== readlinkSync("/proc/self/ns/net");
  }

  run(program: string, ...args: string[]): Promise<Outcome> {
    return run("nsenter", [`--target=${this.pid}`, "--net", "--", program, ...args], { timeoutMs: 240_000 });
  }

  spawn(program: string, ...args: string[]): ChildProcess {
    return spawn("nsenter", [`--target=${this.pid}`, "--net", "--", program, ...args], { stdio: "ignore" });
  }

  lenj(...args: string[]): Promise<Outcome> {
    return this.run(process.execPath, lenjProgram, "--state", this.state, ...args);
  }

  async must(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.lenj(...args);
    if (code !== 0) throw new Error(`lenj ${args.join(" ")} failed:\n${stdout}\n${stderr}`);
    return stdout;
  }

  async end(): Promise<void> {
    await this.lenj("down", "--purge");
    await stop(this.#process);
  }
}

const manifest = ["node-1", "far-1"]
  .map(
    (node) => `
apiVersion: v1
kind: Pod
metadata: { name: on-${node}, labels: { app: on-${node} } }
spec: { nodeName: ${node}, containers: [{ name: web, image: "lenj.local/web:1" }] }
---
apiVersion: v1
kind: Service
metadata: { name: of-${node} }
spec: { ipFamilyPolicy: PreferDualStack, selector: { app: on-${node} }, ports: [{ port: 80, targetPort: 8080 }] }
`,
  )
  .join("---");

describeLab("a node of another machine", () => {
  const folder = mkdtempSync(`${tmpdir()}/lenj-e2e-machines-`);
  const home = new Machine(`${folder}/home`);
  const far = new Machine(`${folder}/far`);
  const kubectl = (...args: string[]): Promise<string> => home.must("kubectl", ...args);
  const apply = async (yaml: string): Promise<void> => {
    const { code, stderr } = await run(
      "nsenter",
      [`--target=${home.pid}`, "--net", process.execPath, lenjProgram, "--state", home.state, "kubectl", "apply", "-f", "-"],
      {
        input: yaml,
      },
    );
    if (code !== 0) throw new Error(`kubectl apply failed: ${stderr}`);
  };
  /** What a pod hears from another host. */
  const ask = async (pod: string, host: string): Promise<string> =>
    (await home.lenj("kubectl", "exec", pod, "--", "wget", "-qO-", "-T", "2", `http://${host}/`)).stdout;

  beforeAll(async () => {
    await eventually("two machines", () => Promise.resolve(home.isApart() && far.isApart()));
    await home.run("ip", "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", far.pid);
    for (const [machine, address] of [[home, "198.51.100.1/24"] as const, [far, "198.51.100.2/24"] as const]) {
      await machine.run("ip", "link", "set", "lo", "up");
      await machine.run("ip", "addr", "add", address, "dev", "eth0");
      await machine.run("ip", "link", "set", "eth0", "up");
    }
    await home.must("up", "--nodes", "1", "--store-replicas", "1", "--ip-families", "ipv4,ipv6");
  }, 300_000);

  afterAll(async () => {
    await far.end();
    await home.end();
    rmSync(folder, { recursive: true, force: true });
  }, 120_000);

  it("joins by the command that the lab prints, and not by a mistyped one", async () => {
    const [program, ...args] = (await home.must("token", "create")).trim().split(" ");
    expect(program).toBe("lenj");
    const mistype = (token: string): string => `${token.slice(0, -1)}${token.endsWith("0") ? "1" : "0"}`;
    const mistyped = args.map((word) => (/^\w{6}\.\w{16}$/.test(word) ? mistype(word) : word));
    expect(await far.lenj(...mistyped)).toMatchObject({ code: 1, stderr: expect.stringContaining("after the dot is wrong") as string });
    await far.must(...args, "--node-name", "far-1");
    expect(await kubectl("get", "nodes", "--no-headers")).toMatch(/^far-1 +Ready/m);
  }, 240_000);

  it("gets a new certificate before its own has run out", async () => {
    const certificate = (): string =>
      /client-certificate-data"?: "?([^\s"]+)/.exec(readFileSync(`${far.state}/kubeconfigs/far-1`, "utf8"))?.[1] ?? "";
    const first = certificate();
    await far.must("clock-skew", "far-1/kubelet", "8000h");
    await eventually("another certificate", () => Promise.resolve(![first, ""].includes(certificate())));
    await far.must("clear", "--all");
    // The new one counts.
    await eventually("the node to be seen again", async () => /^far-1 +Ready/m.test(await kubectl("get", "nodes", "--no-headers")));
    expect(new X509Certificate(Buffer.from(certificate(), "base64")).subject).toBe("O=system:nodes\nCN=system:node:far-1");
  }, 120_000);

  it("may also be a kubelet that somebody starts there, with nothing but the token", async () => {
    const token = /--token (\S+)/.exec(await home.must("token", "create"))?.[1] ?? "";
    const ca = readFileSync(`${home.state}/pki/ca.crt`).toString("base64");
    const cluster = { server: "https://198.51.100.1:6443", "certificate-authority-data": ca, "tls-server-name": "kubernetes" };
    const [bootstrap, kubeconfig] = [`${folder}/bootstrap`, `${folder}/kubeconfig`];
    const [name, context] = ["x", { cluster: "x", user: "x" }];
    const users = [{ name, user: { token } }];
    writeFileSync(
      bootstrap,
      JSON.stringify({ clusters: [{ name, cluster }], users, contexts: [{ name, context }], "current-context": name }),
    );
    const flags = [
      `--bootstrap-kubeconfig=${bootstrap}`,
      `--kubeconfig=${kubeconfig}`,
      `--root-dir=${folder}/kubelet`,
      "--hostname-override=own",
    ];
    const serving = ["--rotate-server-certificates", "--port=10260", "--register-node=false"];
    const kubelet = far.spawn(process.execPath, `${repository}dist/programs/kubelet.js`, ...flags, ...serving);
    await eventually("the kubelet to have a name", () => Promise.resolve(existsSync(kubeconfig)));
    // People decide about what its server shows.
    const asked = await eventually(
      "it to ask for a serving certificate",
      async () => /^(csr-\S+) .*kubelet-serving +system:node:own .*Pending$/m.exec(await kubectl("get", "csr", "--no-headers"))?.[1],
    );
    await kubectl("certificate", "approve", asked);
    const show = `require("tls").connect({ port: 10260, rejectUnauthorized: false }, function () { console.log(this.getPeerCertificate().issuer.CN); this.destroy(); })`;
    await eventually("its server to show it", async () => (await far.run(process.execPath, "-e", show)).stdout.trim() === "kubernetes");
    await stop(kubelet);
    const {
      users: [known],
    } = JSON.parse(readFileSync(kubeconfig, "utf8")) as { users: { user: Record<string, string> }[] };
    expect(new X509Certificate(Buffer.from(known?.user["client-certificate-data"] ?? "", "base64")).subject).toBe(
      "O=system:nodes\nCN=system:node:own",
    );
  }, 120_000);

  it("has pods that reach those of the lab and its Services, and are reached, by IPv4 and IPv6", async () => {
    // Its controller has many others beside it on a busy machine.
    await eventually(
      "the service account of pods",
      async () => (await home.lenj("kubectl", "get", "serviceaccount", "default")).code === 0,
    );
    await apply(manifest);
    await kubectl("wait", "--for=condition=Ready", "pod/on-node-1", "pod/on-far-1", "--timeout=120s");
    for (const [from, to] of [["node-1", "far-1"] as const, ["far-1", "node-1"] as const]) {
      const podIPs = (await kubectl("get", "pod", `on-${to}`, "-o", "jsonpath={.status.podIPs[*].ip}")).split(" ");
      const clusterIPs = (await kubectl("get", "service", `of-${to}`, "-o", "jsonpath={.spec.clusterIPs[*]}")).split(" ");
      expect([...podIPs, ...clusterIPs].map((ip) => ip.includes(":"))).toEqual([false, true, false, true]);
      const hosts = [
        ...podIPs.map((ip) => (ip.includes(":") ? `[${ip}]:8080` : `${ip}:8080`)),
        clusterIPs[0],
        `[${clusterIPs[1]}]`,
        `of-${to}`,
      ];
      for (const host of hosts)
        await eventually(`${host} to answer on-${from}`, async () => (await ask(`on-${from}`, host ?? "")).includes(`on-${to}`));
    }
  }, 240_000);
});
