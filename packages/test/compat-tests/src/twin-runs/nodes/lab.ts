// A lab with one real node, of Lenj's components or of upstream's.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { getOrInsert } from "@lenj/base";
import { programOf } from "@lenj/base/programs";
import { type ClientConfig, loadKubeconfig } from "@lenj/client";
import { Connection } from "../connection.js";
import { get, patch, post } from "../scenario.js";
import { container, images } from "../scenarios/scripted-pods.js";
import type { Implementation, Stage } from "../stage.js";
import { until } from "../until.js";
import { type WatchEvent, Witness } from "../witness.js";
import { type Node, playOnNode } from "./node-player.js";

const canaries = "/api/v1/namespaces/default/pods";
const canaryPauseMs = 700;

export async function startLab({ upstream, release }: Implementation): Promise<Stage> {
  const directory = mkdtempSync(join(tmpdir(), "lenj-twin-"));
  const env = { ...process.env, LENJ_EGRESS: "off", LENJ_PULL_THROUGH: "off" };
  const lenj = (...args: string[]): Promise<unknown> =>
    promisify(execFile)(process.execPath, [programOf("cli"), "--state", join(directory, "lab"), ...args], { env });
  let node: LabNode | undefined;
  const close = async (): Promise<void> => {
    node?.close();
    await lenj("down", "--purge");
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    const kind = upstream === undefined ? ["--kubernetes-version", release] : ["--upstream", upstream];
    // With the default limits, a scenario would wait for the requests and Events of the others.
    const rates = ["kube-api-qps", "kube-api-burst", "event-qps", "event-burst", "registry-qps", "registry-burst"];
    const flags = upstream === undefined ? [] : rates.flatMap((flag) => ["--component-arg", `kubelet:--${flag}=1000`]);
    await lenj("up", "--nodes=1", "--store-replicas=1", ...kind, ...flags);
    const started = (node = new LabNode(await loadKubeconfig(join(directory, "lab", "kubeconfig"))));
    await started.prepare();
    return {
      play: (scenario, namespace) => started.observe(namespace, (witness) => playOnNode(scenario, started, namespace, witness)),
      close,
    };
  } catch (error) {
    await close().catch(() => undefined);
    throw error;
  }
}

class LabNode implements Node {
  readonly connection: Connection;
  readonly #witnesses = new Map<string, Witness>();
  #canary: Promise<void> | undefined;
  #canaryDeadlineSeconds = 1_000_000;
  #isClosed = false;

  constructor(readonly config: ClientConfig) {
    this.connection = new Connection(config);
  }

  /** The canary also brings the images to the node. */
  async prepare(): Promise<void> {
    for (const resource of ["pods", "events"]) await this.#watch(resource);
    const spec = { containers: images.map((image, index) => container(`c${index}`, { image })) };
    await this.connection.expect(post(canaries, { metadata: { name: "canary" }, spec }));
    await until("the canary", async () => (await this.connection.expect(get(`${canaries}/canary`))).status?.["phase"] === "Running", 500);
  }

  async observe<T>(namespace: string, use: (witness: Witness) => Promise<T>): Promise<T> {
    return use(getOrInsert(this.#witnesses, namespace, () => new Witness())).finally(() => this.#witnesses.delete(namespace));
  }

  canaryRound(): Promise<void> {
    return (this.#canary ??= this.#runCanary().finally(() => (this.#canary = undefined)));
  }

  close(): void {
    this.#isClosed = true;
    this.connection.close();
  }

  async #runCanary(): Promise<void> {
    const { metadata } = await this.connection.expect(
      patch(`${canaries}/canary`, { spec: { activeDeadlineSeconds: --this.#canaryDeadlineSeconds } }),
    );
    await sleep(canaryPauseMs);
    const hasReacted = async (): Promise<boolean> => {
      const { status } = await this.connection.expect(get(`${canaries}/canary`));
      // Before 1.34, a status has no generation.
      return (status?.["observedGeneration"] ?? metadata?.generation) === metadata?.generation;
    };
    await until("the kubelet", hasReacted, canaryPauseMs);
  }

  async #watch(resource: string): Promise<void> {
    let version = (await this.connection.expect(get(`/api/v1/${resource}?limit=1`))).metadata?.resourceVersion;
    const follow = async (): Promise<void> => {
      const input = await this.connection.open(get(`/api/v1/${resource}?watch=true&resourceVersion=${version}`));
      for await (const line of createInterface({ input })) {
        const event = JSON.parse(line) as WatchEvent;
        const { namespace = "", name, resourceVersion = version } = event.object.metadata ?? {};
        version = resourceVersion;
        const witness = this.#witnesses.get(namespace);
        if (witness !== undefined) getOrInsert(witness.histories, `${resource}/${name}`, () => []).push(event);
      }
    };
    void (async () => {
      while (!this.#isClosed) await follow().catch(() => sleep(200));
    })();
  }
}
