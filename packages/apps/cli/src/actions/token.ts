// `lenj token create`: creates a bootstrap token and prints the `lenj join` command for another host.
import { randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { pollUntil, SystemClock } from "@lenj/base";
import { type ApiClient, isNotFound, resources } from "@lenj/client";
import { kubeletVersion } from "@lenj/kubelet/identity";
import type { LabConfig } from "@lenj/lab";
import { ensureObject } from "@lenj/lab";
import {
  clusterInfo,
  clusterInfoKey,
  formatToken,
  hashOfAuthority,
  isRoot,
  isSigned,
  joinRules,
  startJoinHelper,
  tokenSecret,
} from "@lenj/lab/backends";
import { type Lab, readOwnLab, readStatus, refuseContainers, writeLab } from "@lenj/lab/drivers";
import type { corev1 } from "@lenj/proto/k8s";
import { withApiClient } from "../drivers/api-client.js";

const signedMsMax = 30_000;

export interface TokenOptions {
  readonly state: string;
  /** ADDRESS or ADDRESS:PORT of this host. */
  readonly address?: string;
  readonly ttlMs: number;
}

export async function createToken({ state, address, ttlMs }: TokenOptions): Promise<void> {
  const lab = readOwnLab(state);
  refuseContainers(lab, "docker compose up -d --scale node=1");
  if (lab.config.backend === "process")
    throw new Error("Other hosts cannot join a lab of the process backend. Add fake nodes with `lenj scale nodes`.");
  if (lab.config.upstream !== undefined)
    throw new Error("Other hosts cannot join a lab with --upstream: their nodes would run Lenj's components. Use `lenj scale nodes`.");
  if (!isRoot()) throw new Error("Connecting the lab's network to another host needs root. Run `lenj up` and this command as root.");
  // Throws if the lab is down.
  await readStatus(lab);
  const clock = new SystemClock();
  await withApiClient(lab, async (client) => {
    const { address: host, port } = await exposeAPIServer(lab, address);
    const ca = readFileSync(`${lab.paths.pki}/ca.crt`, "utf8");
    for (const entry of joinRules()) await ensureObject(client, entry);
    await publish(client, clusterInfo({ server: `https://${host}:${port}`, ca, version: kubeletVersion }));
    const token = { id: randomText(6), secret: randomText(16) };
    await client.create(resources.secrets, tokenSecret(token, clock.wallMs() + ttlMs));
    const read = async (): Promise<boolean> => isSigned(await client.get<corev1.ConfigMap>(resources.configMaps, clusterInfoKey), token);
    if (!(await pollUntil(read, { clock, timeoutMs: signedMsMax })))
      throw new Error("Timed out waiting for the controller-manager to sign the token. See `lenj status`.");
    process.stdout.write(`lenj join ${host}:${port} --token ${formatToken(token)} --discovery-token-ca-cert-hash ${hashOfAuthority(ca)}\n`);
  });
}

/** Exposes the api-server to other hosts, now and on later starts. */
async function exposeAPIServer(lab: Lab, requested: string | undefined): Promise<NonNullable<LabConfig["joinAddress"]>> {
  const known = lab.config.joinAddress;
  const desired = requested === undefined ? known : parseAddress(requested, lab.config.ports.apiserver);
  const chosen = desired ?? { address: ownAddress(), port: lab.config.ports.apiserver };
  if (known?.address === chosen.address && known.port === chosen.port) return known;
  if (known !== undefined)
    throw new Error(`Cannot change the join address, which is ${known.address}:${known.port}. Omit --address, or create another lab.`);
  writeLab({ ...lab, config: { ...lab.config, joinAddress: chosen } });
  try {
    await startJoinHelper(lab);
  } catch (error) {
    writeLab(lab);
    const reason = (error as Error).message;
    throw new Error(`Cannot listen for other hosts on ${chosen.address}:${chosen.port}: ${reason}. Choose another --address.`, {
      cause: error,
    });
  }
  return chosen;
}

function parseAddress(text: string, port: number): { address: string; port: number } {
  const [, address = "", given] = /^([\d.]+)(?::(\d{1,5}))?$/.exec(text) ?? [];
  if (!isIPv4(address) || Number(given ?? port) > 65_535)
    throw new Error(`--address must be an IPv4 address of this host with an optional port, got ${JSON.stringify(text)}`);
  return { address, port: Number(given ?? port) };
}

function ownAddress(): string {
  const found = Object.values(networkInterfaces())
    .flatMap((entries) => entries ?? [])
    .find(({ family, internal }) => family === "IPv4" && !internal);
  if (found === undefined) throw new Error("This host has no external IPv4 address. Specify one with --address.");
  return found.address;
}

async function publish(client: ApiClient, desired: corev1.ConfigMap): Promise<void> {
  try {
    await client.get(resources.configMaps, clusterInfoKey);
    await client.patch(resources.configMaps, clusterInfoKey, { type: "merge", body: { data: desired.data } });
  } catch (error) {
    if (!isNotFound(error)) throw error;
    await client.create(resources.configMaps, desired);
  }
}

const letters = "abcdefghijklmnopqrstuvwxyz0123456789";
const randomText = (length: number): string => Array.from({ length }, () => letters[randomInt(letters.length)]).join("");
