// The lab itself: what it leaves behind, several at once, an ordinary user's, another runtime, and what is said when something is missing.
import { once } from "node:events";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { describeLab, eventually, Lab, type Outcome, repository, run } from "./lab.js";
import { readPage } from "./page.js";
import { Reader } from "./reader.js";

/** Processes and control groups that carry the lab's name. */
function leftovers(id: string): string[] {
  const processes = readdirSync("/proc").filter((entry) => {
    try {
      return /^\d+$/.test(entry) && readFileSync(`/proc/${entry}/cmdline`, "utf8").includes(`lenj-world-${id}`);
    } catch {
      return false;
    }
  });
  const cgroups = ["", ...readdirSync("/sys/fs/cgroup")].flatMap((hierarchy) => {
    try {
      return readdirSync(`/sys/fs/cgroup/${hierarchy}`).filter((name) => name === `lenj-${id}`);
    } catch {
      return [];
    }
  });
  const mounts = readFileSync("/proc/mounts", "utf8")
    .split("\n")
    .filter((line) => line.includes(`lenj-${id}`));
  return [...processes, ...cgroups, ...mounts, ...readdirSync(tmpdir()).filter((name) => name === `lenj-${id}`)];
}

/** The supervisor itself, not the process that holds the lab's namespaces. */
function supervisorOf(id: string): number {
  const pids = readdirSync("/proc").filter((entry) => /^\d+$/.test(entry));
  const read = (file: string): string => {
    try {
      return readFileSync(file, "utf8");
    } catch {
      return ""; // ended meanwhile
    }
  };
  const isOfLab = (pid: string): boolean => read(`/proc/${pid}/cmdline`).includes(`lenj-world-${id}`);
  const found = pids.find((pid) => {
    const parent = /^PPid:\s+(\d+)/m.exec(read(`/proc/${pid}/status`))?.[1] ?? "";
    return read(`/proc/${pid}/cmdline`).includes("supervise.js") && !isOfLab(pid) && isOfLab(parent);
  });
  if (found === undefined) throw new Error(`No supervisor of lab ${id}`);
  return Number(found);
}

/** Routes that labs put into the machine's own table; empty while another lab, such as the shared one, keeps them. */
async function guardRoutes(): Promise<string> {
  const others = readdirSync("/proc").some((entry) => {
    try {
      return /^\d+$/.test(entry) && readFileSync(`/proc/${entry}/cmdline`, "utf8").includes("lenj-world-");
    } catch {
      return false;
    }
  });
  return others ? "" : (await run("ip", ["route", "show", "proto", "187"])).stdout;
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}

const identityOf = async (lab: Lab): Promise<string> => (JSON.parse(await lab.status("-o", "json")) as { id: string }).id;

async function runPods(lab: Lab): Promise<void> {
  await lab.must(["create", "deployment", "web", "--image=lenj.local/web:1", "--replicas=2", "--port=8080"]);
  await lab.must(["rollout", "status", "deployment/web", "--timeout=90s"]);
  await lab.must(["expose", "deployment", "web", "--port=80", "--target-port=8080"]);
  const pod = (await lab.must(["get", "pods", "-l", "app=web", "-o", "name"])).split("\n")[0] as string;
  await eventually("an answer through the service's name", async () =>
    (await lab.must(["exec", pod, "--", "wget", "-qO-", "-T", "3", "http://web/"])).startsWith("Hello from web-"),
  );
}

describeLab("a lab", () => {
  it("leaves nothing behind, not after a crash of its supervisor either, keeps its state for the next start, and goes back to an earlier one", async () => {
    const reader = new Reader();
    const port = await freePort();
    const lab = await reader.bringUp(["lenj up --clock x60", "lenj up --nodes 1 --store-replicas 1"], `--publish ${port}:web`);
    // Ten minutes of its time are ten seconds.
    await lab.must(["create", "cronjob", "tenth", "--image=lenj.local/web:1", "--schedule=*/10 * * * *", "--", "true"]);
    await eventually(
      "the CronJob's time",
      async () => (await lab.must(["get", "jobs", "-o", "name"])).includes("job.batch/tenth-"),
      30_000,
    );
    const id = await identityOf(lab);
    await lab.must(["create", "configmap", "kept"]);
    const world = Number(readFileSync(`${lab.state}/world.pid`, "utf8"));
    process.kill(world, "SIGKILL");
    expect(await reader.type("lenj up")).toContain("lab is ready");
    // Not by what the node said before the crash.
    expect(await lab.must(["get", "--raw", "/api/v1/nodes/node-1/proxy/healthz"])).toBe("ok");
    await lab.must(["get", "configmap", "kept"]);
    await lab.must(["create", "namespace", "shop"]);
    await reader.type("export KUBECONFIG=$PWD/.lenj/kubeconfig");
    expect(await reader.type("lenj snapshot save before")).toContain("Saved");
    await reader.type("kubectl delete namespace shop");
    expect(await reader.type('lenj complete -- rewind ""')).toBe("before\n");
    await reader.type("lenj rewind before");
    await lab.must(["get", "namespace", "shop"]);
    const fork = await reader.type("lenj fork before --name other");
    expect(/published on 127\.0\.0\.1: (\d+):default\/web/.exec(fork)?.[1]).not.toBe(String(port));
    expect(fork).toContain("published on 127.0.0.1: ");
    expect(await reader.type("lenj --name demo up", { demo: "other" })).toContain("lab is already up");
    expect(await reader.type("lenj list")).toMatch(/^- +up +1 node .*\n^other +up +1 node /m);
    await reader.type("lenj --name other kubectl delete namespace shop");
    await lab.must(["get", "namespace", "shop"]);
    expect(await reader.type("lenj snapshot list")).toMatch(/^before /m);
    await reader.type("lenj snapshot remove NAME", { NAME: "before" });
    await reader.type("lenj down");
    expect(leftovers(id)).toEqual([]);
    await reader.type("lenj down --purge");
    expect(leftovers(id)).toEqual([]);
    await reader.close();
  }, 240_000);

  it("has the size that was asked for, runs beside another one, and goes without a trace although its supervisor was killed", async () => {
    const port = await freePort();
    const small = await Lab.own("--nodes", "1", "--store-replicas", "1", "--publish", `${port}:web`);
    const large = await Lab.own("--nodes", "2", "--store-replicas", "5", "--dns-replicas", "2");
    try {
      expect((await large.must(["get", "nodes", "-o", "name"])).trim().split("\n")).toHaveLength(2);
      expect((await large.shell("etcdctl member list")).stdout.trim().split("\n")).toHaveLength(5);
      expect((await large.shell("etcdctl endpoint status")).stdout.match(/true/g)).toHaveLength(1);
      expect((await large.shell("etcdctl get /registry/namespaces/default --keys-only")).stdout).toContain("/registry/namespaces/default");

      await small.must(["create", "configmap", "of-the-small-one"]);
      expect((await large.kubectl(["get", "configmap", "of-the-small-one"])).stderr).toContain("NotFound");

      // Names are answered although one of the cluster's DNS servers does not.
      await large.mustLenj("pause", "dns-1");
      const endpoints = ["-n", "kube-system", "get", "endpointslice", "kube-dns-lab", "-o", "jsonpath={.endpoints[*].conditions.ready}"];
      await eventually("the paused DNS server to be left out", async () => (await large.must(endpoints)) === "false true");
      const { pid } = await large.process("node-1/kubelet");
      const ask = `
        const { Resolver } = require("node:dns/promises");
        const ask = async () => {
          const resolver = new Resolver({ timeout: 1000, tries: 1 });
          resolver.setServers(["10.96.0.10"]);
          return (await resolver.resolve4("kubernetes.default.svc.cluster.local"))[0];
        };
        (async () => { const answers = new Set(); for (let n = 0; n < 20; n++) answers.add(await ask()); console.log(...answers); })();`;
      const asked = (): Promise<Outcome> => run("nsenter", [`--target=${pid}`, "--net", "--", process.execPath, "-e", ask]);
      await eventually("twenty answers in a row", async () => (await asked()).stdout === "10.96.0.1\n");
      // The other one goes on by what it knows.
      await large.mustLenj("kill", "apiserver-1", "--hold");
      expect(await asked()).toMatchObject({ stdout: "10.96.0.1\n", stderr: "" });

      const id = await identityOf(large);
      process.kill(supervisorOf(id), "SIGKILL");
      await large.down();
      expect(leftovers(id)).toEqual([]);
      await small.must(["get", "configmap", "of-the-small-one"]);

      await small.mustLenj("scale", "nodes", "2");
      expect((await small.must(["get", "nodes", "-o", "name"])).trim().split("\n")).toHaveLength(2);
      await small.mustLenj("scale", "nodes", "1");
      expect(await small.must(["get", "nodes", "-o", "name"])).toBe("node/node-1\n");

      // A published port follows the Service, not one of its pods.
      const answers = async (): Promise<boolean> => (await (await fetch(`http://127.0.0.1:${port}/`)).text()).startsWith("Hello from web-");
      await runPods(small);
      await eventually("an answer at the published port", answers);
      await small.must(["delete", "pods", "-l", "app=web", "--wait=true"]);
      await eventually("an answer of another pod", answers);
    } finally {
      await small.down();
      await large.down();
    }
    expect(await guardRoutes()).toBe("");
  }, 360_000);

  it("says what it does not know", async () => {
    const lab = await Lab.shared();
    expect(await lab.lenj("up", "--store-replicas", "2")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("Must be 1, 3 or 5.") as string,
    });
    expect(await lab.lenj("kill", "store-9")).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^lenj: Unknown process "store-9": must be one of store-1, store-2, store-3, apiserver-1, /) as string,
    });
    expect(await lab.lenj("partition", "node-1", "mars")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Unknown host "mars"') as string,
    });
  }, 120_000);

  it("is as a file says, and runs pods on the machine's containerd", async () => {
    const reader = new Reader();
    const web = await freePort();
    writeFileSync(`${reader.folder}/lab.yaml`, readPage("docs/how-to/labs.md").files.get("lab.yaml") ?? "");
    try {
      const lab = await reader.bringUp(
        [
          "lenj up --config lab.yaml",
          "lenj up --publish 8080:web",
          "lenj up --nodes 2 --store-replicas 1",
          "lenj up --node-memory 2Gi",
          "lenj up --eviction-after 10s",
          "lenj up --no-pull-through",
        ],
        "--container-runtime containerd",
        { 8080: web },
      );
      expect((await lab.must(["get", "nodes", "-o", "wide"])).match(/containerd:\/\//g)).toHaveLength(2);
      await runPods(lab);
      const tolerated = await lab.must([
        "get",
        "pods",
        "-l",
        "app=web",
        "-o",
        "jsonpath={.items[*].spec.tolerations[*].tolerationSeconds}",
      ]);
      expect(tolerated).toBe("10 10 10 10");
      await eventually("an answer at the published port", async () => (await fetch(`http://127.0.0.1:${web}/`)).ok);
    } finally {
      await reader.close();
    }
  }, 240_000);

  it("is the same for an ordinary user, inside a user namespace", async () => {
    const home = mkdtempSync(`${tmpdir()}/lenj-e2e-user-`);
    chmodSync(home, 0o777);
    const lenj = (...args: string[]) =>
      run(
        "setpriv",
        [
          "--reuid=65534",
          "--regid=65534",
          "--clear-groups",
          process.execPath,
          `${repository}dist/programs/cli.js`,
          "--state",
          `${home}/lab`,
          ...args,
        ],
        { env: { ...process.env, HOME: home }, timeoutMs: 120_000 },
      );
    try {
      expect((await lenj("up", "--node-memory", "2Gi")).stderr).toContain("Cannot enforce --node-memory: no writable cgroup");
      const up = await lenj("up", "--nodes", "2", "--store-replicas", "1");
      expect({ code: up.code, stderr: up.stderr }).toEqual({ code: 0, stderr: "" });
      expect(up.stdout).toMatch(/lacks subordinate IDs .* and cgroup delegation .*\n.*sudo usermod --add-subuids /);
      const lab = new Lab(`${home}/lab`);
      await runPods(lab);
      const lacking = await lab.must(["get", "node", "node-1", "-o", 'jsonpath={.status.conditions[?(@.status=="False")].type}']);
      expect(
        lacking
          .split(" ")
          .filter((type) => type.endsWith("Available"))
          .sort(),
      ).toEqual(["DeviceFilesAvailable", "ResourceLimitsAvailable", "UserIDsAvailable", "UserNamespacesAvailable"]);
      await lab.must(["set", "resources", "deployment/web", "--limits=cpu=500m"]);
      await eventually("a warning about the limit", async () => (await lab.must(["get", "events"])).includes("LimitsNotEnforced"));
      // No cgroup says which processes of a shared PID namespace are a container's.
      const containers = [
        { name: "exits", image: "lenj.local/web:1", command: ["sh", "-c", "(while echo daemon; do sleep 1; done &); exit 3"] },
        { name: "stays", image: "lenj.local/web:1", command: ["sleep", "3600"] },
      ];
      const spec = { shareProcessNamespace: true, containers };
      await lab.apply(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "shared" }, spec }));
      const restarts = () => lab.must(["get", "pod/shared", "-o", "jsonpath={.status.containerStatuses[*].restartCount}"]);
      await eventually("a restart of only the container that exits", async () => /^[1-9] 0$/.test(await restarts()));
    } finally {
      expect((await lenj("down", "--purge")).code).toBe(0);
      rmSync(home, { recursive: true, force: true });
    }
  }, 240_000);
});
