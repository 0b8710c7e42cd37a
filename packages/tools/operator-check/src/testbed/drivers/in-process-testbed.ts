// A new in-process cluster for each run, under virtual time. The setup is applied once; each run starts from a copy of that store.
import { createInProcessDiscovery } from "@lenj/apiserver/in-process-client";
import { type ClientConfig, type KubeObject, parseKubeconfig } from "@lenj/client";
import { type Assembly, type AssemblyOptions, assembleCluster } from "@lenj/cluster/assembly";
import { parseSigningRequest, signCertificateRequest } from "@lenj/component-base/pki";
import { type Check, CheckError } from "../../check.js";
import type { Testbed, TestbedOptions } from "../../testbed.js";
import { Administrator } from "../administrator.js";
import { formatName, ofKind } from "../objects.js";
import { scriptPods } from "../pod-scripts.js";
import { commandRunner, commonParts, setupError, upstreamOf } from "./common.js";
import { startWebhookRelay } from "./webhook-relay.js";

type Controllers = NonNullable<AssemblyOptions["controllers"]>;
type Records = NonNullable<AssemblyOptions["records"]>;

const keyRoot = "/registry";
/** The garbage collector discovers new kinds every 30 s. */
const leadMs = 31_000;
/** No run has this seed, so no run generates the UIDs of the setup again. */
const setupSeed = 0x5e70b;
const capacity = { cpu: "64", memory: "256Gi", pods: "250" };
const setups = new WeakMap<Check, Promise<Records>>();

export async function startInProcessTestbed(
  check: Check,
  { seed, directory, runsCronJobs, authority, onChange }: TestbedOptions,
): Promise<Testbed> {
  const setup = setups.get(check) ?? applySetup(check, controllersOf({ seed: setupSeed, authority }));
  setups.set(check, setup);
  const records = await setup;
  const relay = await startWebhookRelay(check.webhooks, directory);
  let unscripted: string | undefined;
  const { cluster, plane, storage } = await assembleCluster({
    seed,
    records: [...paddingOf(seed), ...records],
    authorization: "RBAC",
    controllers: controllersOf({ seed, authority }, runsCronJobs),
    standardStorageClass: "never",
    startTime: new Date(Date.now() - leadMs),
    nodes: Array.from({ length: check.nodeCount }, (_, index) => ({
      capacity,
      labels: { "topology.kubernetes.io/zone": `zone-${index + 1}` },
    })),
    ...scriptPods(check.pods, (message) => (unscripted ??= message)),
    redirectWebhook: (target) => {
      // An operator may issue its own certificate, and inject its own CA.
      const trusted = relay.ca + Buffer.from(target.caBundle ?? "", "base64").toString();
      return { ...target, endpoint: relay.endpoint, caBundle: Buffer.from(trusted).toString("base64") };
    },
  });
  await cluster.advance(leadMs);
  const configOf = async (user: { as?: string }): Promise<ClientConfig> =>
    parseKubeconfig(await cluster.kubeconfig(user), { folder: directory, origin: "the cluster" });
  const config = await configOf({});
  const discovery = createInProcessDiscovery(plane.server);
  const administrator = new Administrator({
    client: cluster.client,
    discover: async () => (await discovery.discover()).resources,
    run: commandRunner(check, directory, config),
  });
  await reportChanges(storage, onChange);
  return {
    ...commonParts(check, { directory, administrator, relay }),
    upstream: upstreamOf(check.serviceAccount ? await configOf({ as: `serviceaccount/${formatName(check.serviceAccount)}` }) : config),
    isVirtual: true,
    advance: async (durationMs) => {
      await cluster.advance(durationMs);
      // The operator may ignore the failure, and nothing that it does afterwards is known to be real.
      if (unscripted !== undefined) throw new CheckError(unscripted);
    },
    close: () => {
      storage.onWrite = undefined;
      relay.close();
      return cluster.close();
    },
  };
}

/** It shifts all resourceVersions, so that the reference runs show which fields depend on one. */
const paddingOf = (seed: number): Records =>
  Array.from({ length: (seed * 37) % 101 }, (_, index) => ({ key: `/padding/${index}`, value: new Uint8Array() }));

/** The same for the addresses of pods. */
const podRangeOf = (seed: number): string => `10.${240 + (seed % 16)}.0.0/16`;

const controllersOf = ({ seed, authority }: Pick<TestbedOptions, "seed" | "authority">, runsCronJobs = false): Controllers => ({
  selection: runsCronJobs ? ["*"] : ["*", "-cronjob"],
  config: { clusterCIDRs: [podRangeOf(seed)], rootCA: authority?.cert ?? "", serviceAccountPrivateKey: authority?.key ?? "" },
  ...(authority && { notary: { read: parseSigningRequest, sign: (pem, terms) => signCertificateRequest(authority, pem, terms) } }),
});

async function applySetup(check: Check, controllers: Controllers): Promise<Records> {
  const hasOwnClass = ofKind(check.setup, "StorageClass").some(
    ({ metadata }) => metadata?.name === "standard" || metadata?.annotations?.["storageclass.kubernetes.io/is-default-class"] === "true",
  );
  const { cluster, storage } = await assembleCluster({
    seed: setupSeed,
    nodes: 0,
    controllers,
    authorization: "RBAC",
    standardStorageClass: hasOwnClass ? "never" : "at-start",
    startTime: new Date(Date.now() - 2 * leadMs),
  });
  try {
    for (const object of check.setup) await cluster.apply(object).catch((error) => Promise.reject(setupError(check, object, error)));
    await cluster.advance("1s");
    return (await storage.list({ prefix: keyRoot })).records;
  } finally {
    await cluster.close();
  }
}

async function reportChanges(storage: Assembly["storage"], onChange: TestbedOptions["onChange"]): Promise<void> {
  const { records } = await storage.list({ prefix: keyRoot });
  const values = new Map(records.map(({ key, value }) => [key.slice(keyRoot.length), value]));
  const originals = new Map(values);
  const decode = (value: Uint8Array | undefined): KubeObject => JSON.parse(new TextDecoder().decode(value)) as KubeObject;
  storage.onWrite = ({ type, key, revision }, value) => {
    // The api-server's own records are not API objects.
    if (/^\/(masterleases|ranges)\//.test(key)) return;
    const before = values.get(key);
    if (type === "put") values.set(key, value);
    else values.delete(key);
    const object = decode(type === "put" ? value : before);
    const original = originals.has(key) ? decode(originals.get(key)) : undefined;
    object.metadata = { ...object.metadata, resourceVersion: String(revision) };
    onChange({ type: type === "delete" ? "DELETED" : before === undefined ? "ADDED" : "MODIFIED", revision, object, original });
  };
}
