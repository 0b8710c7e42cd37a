// The tests of the process backend. They need only Node.js, so that `npm run test:windows` and `npm run test:node` can run them without Jest.
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { get as getPlain, type IncomingMessage } from "node:http";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type ApiClient, createApiClient, type KubeObject, loadKubeconfig, resources } from "@lenj/client";
import { type Lab, readLab, readLabPid, readStatus, withLab } from "@lenj/lab/drivers";
import { contract, type Probe } from "@lenj/lab/testing";
import type { appsv1, coordinationv1 } from "@lenj/proto/k8s";
import { startDashboard } from "./dashboard.js";
import { eventually, lenjProgram, run } from "./lab.js";

const node = "node-1";
const kubelet = `${node}/kubelet`;

export class ProcessLab {
  readonly directory: string = mkdtempSync(join(tmpdir(), "lenj-process lab-"));
  readonly state: string = join(this.directory, "state");

  constructor(readonly program: string = lenjProgram) {}

  get stored(): Lab {
    return readLab(this.state);
  }

  /** With no command on the PATH. Rejects if it fails. */
  async lenj(...args: string[]): Promise<string> {
    const options = { env: { ...process.env, PATH: this.directory, XDG_STATE_HOME: this.directory }, timeoutMs: 300_000 };
    const { code, stdout, stderr } = await run(process.execPath, [this.program, "--state", this.state, ...args], options);
    assert.equal(code, 0, `lenj ${args.join(" ")} failed:\n${stdout}${stderr}`);
    return stdout;
  }

  async start(): Promise<void> {
    await this.lenj("up", "--backend", "process", "--nodes", "1", "--component-arg", "scheduler:--log-format=text");
  }

  async close(): Promise<void> {
    await this.lenj("down", "--purge");
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Over gRPC, which the kubeconfig announces. */
  async api<T>(use: (client: ApiClient) => Promise<T>): Promise<T> {
    const client = await createApiClient(await loadKubeconfig(`${this.state}/kubeconfig`));
    try {
      return await use(client);
    } finally {
      await client.close();
    }
  }

  /** Over REST. */
  async get(path: string, timeoutMs = 30_000): Promise<string> {
    const [ca, cert, key] = ["ca.crt", "admin.crt", "admin.key"].map((file) => readFileSync(`${this.state}/pki/${file}`));
    const url = `https://127.0.0.1:${this.stored.config.ports.apiserver}${path}`;
    const [response] = (await once(get(url, { ca, cert, key, signal: AbortSignal.timeout(timeoutMs) }), "response")) as [IncomingMessage];
    const body = await text(response);
    assert.equal(response.statusCode, 200, body);
    return body;
  }
}

function probesOf(lab: ProcessLab): Probe[] {
  /** Of a request from the api-server to the node; Infinity without a response. */
  const roundTripMs = async (timeoutMs?: number): Promise<number> => {
    const startedMs = performance.now();
    return await lab.get(`/api/v1/nodes/${node}/proxy/healthz`, timeoutMs).then(
      () => performance.now() - startedMs,
      () => Infinity,
    );
  };
  const isUnreachable = async (): Promise<boolean> => (await roundTripMs(1_000)) === Infinity;
  const isSlow = (): Promise<boolean> => roundTripMs().then((ms) => ms >= 500 && ms < Infinity);
  const isAhead = async (): Promise<boolean> => {
    const lease = await lab.get(`/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/${node}`);
    return Date.parse((JSON.parse(lease) as coordinationv1.Lease).spec?.renewTime ?? "") > Date.now();
  };
  const flowSchemas = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas";
  return [
    { fault: { type: "pause", target: kubelet }, isInEffect: isUnreachable },
    { fault: { type: "power-off", target: node }, isInEffect: isUnreachable },
    { fault: { type: "partition", target: node, from: "apiserver-1" }, isInEffect: isUnreachable },
    { fault: { type: "loss", target: node, lossPercent: 100 }, isInEffect: isUnreachable },
    { fault: { type: "delay", target: node, delayMs: 250 }, isInEffect: isSlow },
    {
      // The response has more than 50 kB.
      fault: { type: "bandwidth", target: "apiserver-1", rateBits: 400_000 },
      isInEffect: async () => {
        const startedMs = performance.now();
        await lab.get("/apis/rbac.authorization.k8s.io/v1/clusterroles");
        return performance.now() - startedMs >= 1_000;
      },
    },
    { fault: { type: "clock-skew", target: kubelet, skewMs: 600_000 }, isInEffect: isAhead },
    { fault: { type: "throttle", target: kubelet }, isInEffect: async () => (await lab.get(flowSchemas)).includes("lenj.dev/fault") },
  ];
}

/** Creates a StatefulSet with a PVC, and waits until its pod is Ready. */
async function rollOut(lab: ProcessLab, name: string): Promise<void> {
  const [metadata, labels] = [{ namespace: "default", name }, { app: name }];
  const template = { metadata: { labels }, spec: { containers: [{ name, image: "web:1" }] } };
  const claim = { metadata: { name }, spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } } };
  const spec = { selector: { matchLabels: labels }, template, volumeClaimTemplates: [claim] };
  await lab.api((client) =>
    eventually(`${name} to roll out`, async () => {
      const create = () =>
        client.create(resources.statefulSets, { apiVersion: "apps/v1", kind: "StatefulSet", metadata, spec } as KubeObject);
      const found = await client.get(resources.statefulSets, metadata).catch(create);
      return (found as appsv1.StatefulSet).status?.readyReplicas === 1;
    }),
  );
}

const pidsOf = async ({ stored }: ProcessLab): Promise<number[]> => (await readStatus(stored)).processes.flatMap(({ pid }) => pid ?? []);

function isRunning(pid: number): boolean {
  try {
    // The init process of a container may leave zombies.
    return process.platform === "linux" ? readFileSync(`/proc/${pid}/cmdline`).length > 0 : process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** In this order, on one lab that has started. */
export const processLabCases: readonly { readonly name: string; readonly run: (lab: ProcessLab) => Promise<void> }[] = [
  {
    name: "runs a workload on a fake node, and shows its usage, logs and events",
    run: async (lab) => {
      await rollOut(lab, "first");
      assert.match(await lab.get(`/api/v1/nodes/${node}/proxy/stats/summary`), /"first-0"/);
      assert.match(await lab.lenj("logs", kubelet), /"Started"/);
      assert.match(await lab.lenj("logs", "scheduler-1"), /^[^{].*Started/m);
      assert.match(await lab.lenj("events", "--tail", "2"), /^.+\n.+\n$/);
      assert.match(await lab.lenj("store", "member", "list"), /started, store-3/);
      assert.match(await lab.lenj("list"), /lenj-process lab-/);
      assert.match(await lab.lenj("env"), /ETCDCTL_ENDPOINTS.*127\.0\.0\.1:\d+,/);
    },
  },
  {
    name: "serves the dashboard",
    run: async (lab) => {
      const { address, close } = await startDashboard(lab.state, lab.program);
      try {
        // Not fetch(), whose sockets cannot connect under Wine.
        const open = async (url: string, cookie = ""): Promise<IncomingMessage> =>
          ((await once(getPlain(new URL(url, address), { headers: { cookie } }), "response"))[0] as IncomingMessage).resume();
        const cookie = (await open(address)).headers["set-cookie"]?.[0]?.split(";")[0];
        for (const path of ["/", "/page/main.js"]) assert.equal((await open(path, cookie)).statusCode, 200);
      } finally {
        await close();
      }
    },
  },
  ...contract.map(({ name, run }) => ({
    name,
    run: (lab: ProcessLab) => withLab(lab.stored, (client) => run({ lab: client, process: kubelet, node, probes: probesOf(lab) })),
  })),
  {
    name: "elects another leader when the store's leader is partitioned",
    run: (lab) =>
      withLab(lab.stored, async (client) => {
        const leaderBut = (former?: string): Promise<string> =>
          eventually(
            "a leader",
            async () => (await client.status()).processes.find(({ name, role }) => role === "leader" && name !== former)?.name,
          );
        const target = await leaderBut();
        await client.inject({ type: "partition", target });
        const next = await leaderBut(target);
        await client.clear({});
        assert.ok((await client.flows()).some(({ from, to, bytes }) => from === target && to === next && bytes > 0));
      }),
  },
  {
    name: "adds and removes a node",
    run: (lab) =>
      withLab(lab.stored, async (client) => {
        await client.scale(2);
        await eventually("node-2 to respond", () => lab.get("/api/v1/nodes/node-2/proxy/healthz"));
        await client.scale(1);
        await assert.rejects(lab.get("/api/v1/nodes/node-2"), /NotFound/);
      }),
  },
  {
    name: "runs an experiment",
    run: async (lab) => {
      const faults = [{ at: "1s", pause: "store/leader", for: "1s" }];
      const experiment = { name: "pause", load: { writes: { clients: 1 } }, duration: "3s", faults };
      writeFileSync(`${lab.directory}/pause.yaml`, JSON.stringify(experiment));
      assert.match(await lab.lenj("experiment", "run", `${lab.directory}/pause.yaml`), /store-\d paused/);
    },
  },
  {
    name: "leaves no process when its supervisor is killed, and starts again from a snapshot",
    run: async (lab) => {
      await lab.lenj("snapshot", "save", "before");
      await rollOut(lab, "second");
      await lab.lenj("pause", node);
      const [pids, supervisor] = [await pidsOf(lab), readLabPid(lab.stored)];
      assert.ok(supervisor !== undefined && pids.some(isRunning));
      process.kill(supervisor, "SIGKILL");
      await eventually("all processes to exit", async () => !pids.some(isRunning));
      await lab.lenj("rewind", "before");
      const { items } = await lab.api((client) => client.list(resources.statefulSets));
      assert.deepEqual(
        items.map(({ metadata }) => metadata?.name),
        ["first"],
      );
    },
  },
  {
    name: "leaves nothing after `down --purge`, or after refusing options",
    run: async (lab) => {
      const [pids, { paths }] = [await pidsOf(lab), lab.stored];
      await lab.lenj("down", "--purge");
      assert.deepEqual(pids.filter(isRunning), []);
      const up = lab.lenj("up", "--backend", "process", "--component-arg", "kubelet:--v=4", "--publish", "8080:web");
      await assert.rejects(up, /The process backend does not support --publish, settings for kubelet\./);
      assert.deepEqual(
        [paths.state, paths.sockets].filter((path) => existsSync(path)),
        [],
      );
    },
  },
];
