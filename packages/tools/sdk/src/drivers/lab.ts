// Labs and faults for tests.
//
// L1. A lab lasts while the standard input of `lenj fixture` is open, and a test's faults and namespace while its session's stream is.
//     The kernel closes both when this process dies.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { resources } from "@lenj/client";
import { ServiceChannel } from "@lenj/client/service-channel";
import type { FaultType, PodSelection, PowerCut } from "@lenj/faults";
import { LabServiceService as methods } from "@lenj/proto/lab";
import { type Client, connect } from "./client.js";

const hookTimeoutMs = 300_000;
const grpcNotFound = 5;

/** As in an experiment file: `{ latency: "100ms", for: "10s" }`. */
export type FaultParameters = Readonly<Record<string, string | number | boolean | readonly string[]>>;

export interface InjectedFault extends AsyncDisposable {
  /** Clears the fault, unless it has ended. */
  clear(): Promise<void>;
}

/** One test's view of a lab. */
export interface Lab {
  /** An administrator whose default namespace is the test's own. */
  readonly client: Client;
  /** A path, for kubectl and other clients. */
  readonly kubeconfig: string;
  /** Selects running pods, by default in the test's namespace, as targets for `inject`, `client.logs` and `client.exec`. */
  selectPods(selection: PodSelection): Promise<[string, ...string[]]>;
  /** Resolves when the fault is in effect on every target. "pod/NAME" and "serviceaccount/NAME" are in the test's namespace. */
  inject(type: FaultType | (string & {}), targets: string | readonly string[], parameters?: FaultParameters): Promise<InjectedFault>;
}

/** A fault as the lab has observed it. */
export interface FaultStatus {
  readonly type: string;
  readonly target: string;
  /** The packets, requests, lookups or calls that it has affected. Absent if the fault has none, or the backend cannot count them. */
  readonly hits?: number | undefined;
  /** Of a pause, stress, clock-skew or io-fault on a pod: for how long it could not affect one of its containers, which was down. */
  readonly idleMs?: number | undefined;
  /** Of a fault on a pod that was deleted meanwhile: for how long it remained on the Terminating pod. */
  readonly terminatingMs?: number | undefined;
  /** How many hits were the kubelet's probes. A network fault reports that only if it has hit nothing else. */
  readonly probeHits?: number | undefined;
  /** Of a network fault on a pod: the pods that it has taken as peers in place of deleted ones, separated by commas. */
  readonly newPeers?: string | undefined;
  /** Of a network fault with peers on a pod: the packets that it spared although a node's address in them may stand for a peer. */
  readonly maskedPackets?: number | undefined;
  /** Of a kill that holds a pod down: none of its containers was running, so none was killed. */
  readonly wasDown?: boolean | undefined;
  /** Of a kill with `damage`, or an io-fault with `dropDirty`: what it did to which files, in words. */
  readonly damage?: string | undefined;
  /** What a power-off did to the node's volumes. Absent if they kept their cache. */
  readonly cut?: PowerCut | undefined;
  /** Milliseconds since 1970. */
  readonly injectedAtMs: number;
  /** These three are absent while it is in effect. */
  readonly endedAtMs?: number | undefined;
  /** "Completed" after its duration, "Cleared", or "Interrupted" by something else, such as the deletion of its pod. */
  readonly endReason?: string | undefined;
  readonly endMessage?: string | undefined;
}

/** A `Lab` that also reports what its faults did. */
export interface TestLab extends Lab {
  /** The faults that this test has injected, oldest first. */
  faults(): Promise<FaultStatus[]>;
}

/** The hooks of jest or vitest. */
export type TestHooks = Record<
  "beforeAll" | "afterAll" | "beforeEach" | "afterEach",
  (run: () => Promise<void>, timeoutMs: number) => unknown
>;

interface Closable {
  close(): Promise<void>;
}

interface LabProcess extends Closable {
  readonly kubeconfig: string;
  readonly labApi: string;
}

/**
 * Starts a lab for the tests of a file or `describe`, which must not be concurrent. Each test gets its own namespace, and its faults are
 * cleared when it ends. `flags` are those of `lenj up`. Pass `hooks` unless they are globals.
 */
export function useLab(flags: readonly string[] = [], hooks = globalThis as unknown as TestHooks): TestLab {
  if (hooks.beforeAll === undefined)
    throw new Error('useLab found no global hooks: pass them, as in useLab(flags, await import("vitest"))');
  let started: LabProcess | undefined;
  let session: (TestLab & Closable) | undefined;
  hooks.beforeAll(async () => void (started = await startProcess(flags)), hookTimeoutMs);
  hooks.beforeEach(async () => void (session = started && (await openSession(started))), hookTimeoutMs);
  hooks.afterEach(async () => session?.close().finally(() => (session = undefined)), hookTimeoutMs);
  hooks.afterAll(async () => started?.close(), hookTimeoutMs);
  return new Proxy({} as TestLab, {
    get: (_, key: keyof TestLab) => {
      if (session === undefined) throw new Error("The lab of useLab is available only during a test");
      return session[key];
    },
  });
}

/**
 * Starts a temporary lab without a test framework. It runs $LENJ_BIN, or `lenj` from the PATH. If $LENJ_TEST_STATE names the state
 * directory of a running lab, it uses that lab and leaves it running.
 */
export async function startLab(flags: readonly string[] = []): Promise<TestLab & Closable & AsyncDisposable> {
  const started = await startProcess(flags);
  const session = await openSession(started).catch((error: Error) => started.close().then(() => Promise.reject(error)));
  const close = (): Promise<void> =>
    session.close().then(started.close, (error: Error) => started.close().then(() => Promise.reject(error)));
  return { ...session, close, [Symbol.asyncDispose]: close };
}

async function startProcess(flags: readonly string[]): Promise<LabProcess> {
  const program = process.env["LENJ_BIN"] || "lenj";
  const args = ["fixture", "--", ...flags];
  // jest gives a test its own process.env.
  const options = { env: process.env };
  const child = /\.m?js$/.test(program) ? spawn(process.execPath, [program, ...args], options) : spawn(program, args, options);
  await once(child, "spawn").catch((cause: Error) => {
    throw new Error(`Cannot start a lab: ${cause.message}. Install the lenj package, or set LENJ_BIN to the command's path.`, { cause });
  });
  const [stderr, exited] = [text(child.stderr), once(child, "exit")];
  const close = async (): Promise<void> => {
    child.stdin.destroy();
    if ((await exited)[0] !== 0) throw new Error(`Cannot remove the lab:\n${await stderr}`);
  };
  for await (const line of createInterface(child.stdout)) return { ...(JSON.parse(line) as LabProcess), close };
  throw new Error(`Cannot start a lab:\n${await stderr}`);
}

async function openSession({ kubeconfig, labApi }: LabProcess): Promise<TestLab & Closable> {
  const client = await connect({ kubeconfig });
  const channel = new ServiceChannel({ ...client.config, grpcServer: labApi });
  const stream = channel.stream(methods.openSession, [{}]);
  const release = async (): Promise<void> => {
    await stream.return();
    channel.close();
    await client.close();
  };
  try {
    const session = (await stream.next()).value?.id ?? "";
    const namespaces = client.resource(resources.namespaces);
    // The api-server may still be recovering from the previous test.
    await namespaces.wait("default");
    const { name, uid } = (await namespaces.create({ metadata: { generateName: "lenj-test-" } })).metadata;
    await channel.unary(methods.ownObject, { ...resources.namespaces, session, namespace: "", name, uid });
    client.namespace = name;
    await client.resource(resources.serviceAccounts).wait("default");
    let closing: Promise<void> | undefined;
    const end = async (): Promise<void> => {
      try {
        await channel.unary(methods.closeSession, { id: session });
      } finally {
        await release();
      }
    };
    return { client, kubeconfig, ...faultMethods(channel, session, name), close: () => (closing ??= end()) };
  } catch (error) {
    await release();
    throw error;
  }
}

function faultMethods(channel: ServiceChannel, session: string, namespace: string): Pick<TestLab, "selectPods" | "inject" | "faults"> {
  return {
    faults: async () => {
      const { faults } = await channel.unary(methods.listFaults, { includeEnded: true, ids: [] });
      return faults
        .filter((one) => one.session === session)
        .map((one) => ({
          type: one.fault?.type?.$case.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`) ?? "",
          target: one.fault?.target ?? "",
          hits: one.hits,
          idleMs: one.idleMs,
          terminatingMs: one.terminatingMs,
          probeHits: one.probeHits,
          newPeers: one.newPeers,
          maskedPackets: one.maskedPackets,
          wasDown: one.wasDown,
          damage: one.damage,
          cut: one.cut,
          injectedAtMs: one.injectedAtMs,
          endedAtMs: one.endedAtMs,
          endReason: one.endReason,
          endMessage: one.endMessage,
        }));
    },
    selectPods: async ({ where = [], namedBy = [], ...rest }) => {
      const { targets } = await channel.unary(methods.selectPods, { namespace, ...rest, where: [...where], namedBy: [...namedBy] });
      return targets as [string, ...string[]];
    },
    inject: async (type, targets, given = {}) => {
      if (targets.length === 0) throw new Error(`The ${type} fault needs a target`);
      const parameters = Object.fromEntries(Object.entries(given).map(([name, value]) => [name, String(value)]));
      const ids: string[] = [];
      for (const target of [targets].flat()) {
        const { id } = await channel.unary(methods.injectFault, { spec: { type, target, parameters, namespace }, session, dryRun: false });
        if (id !== undefined) ids.push(id);
      }
      const clear = async (): Promise<void> => {
        for (const id of ids)
          await channel.unary(methods.clearFaults, { ids: [id], types: [], all: false }).catch((error: Error & { code?: number }) => {
            if (error.code !== grpcNotFound) throw error;
          });
      };
      return { clear, [Symbol.asyncDispose]: clear };
    },
  };
}
