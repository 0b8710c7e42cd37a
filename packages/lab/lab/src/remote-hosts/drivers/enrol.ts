// How a node of this machine gets its name and place in another machine's lab: by certificates that the cluster's signers issue, and by a Node
// that says where the machine is. Upstream: kubelet TLS bootstrap.

import { connect } from "node:net";
import { type Clock, ignoring, pollUntil } from "@lenj/base";
import { makeDirectory, writeDurably } from "@lenj/base/durable";
import { type ApiClient, type ClientConfig, createApiClient, formatKubeconfig, isApiError, isNotFound, resources } from "@lenj/client";
import type { KeyedCertificate } from "@lenj/component-base/pki";
import { type CertificateOptions, clientCertificateOf, requestCertificate, servingCertificateOf } from "@lenj/kubelet/identity";
import type { corev1 } from "@lenj/proto/k8s";
import { apiserverPorts } from "../../topology/addresses.js";
import type { LabPaths, RemoteLink } from "../../topology/config.js";
import { proxyUser } from "../approval.js";
import { hostAddressAnnotation, linkAnnotation, parseLink, remoteHostLabel } from "../link.js";

const stepMsMax = 30_000;
const pollMs = 200;

const proxyCertificate: CertificateOptions = {
  signerName: "kubernetes.io/kube-apiserver-client",
  usages: ["digital signature", "client auth"],
  subject: { commonName: proxyUser },
};

export interface Enrolment {
  readonly client: ApiClient;
  readonly identity: KeyedCertificate;
}

/** Makes this machine known as a node. `config`: with the token. Throws Error where the name is taken or the token lets nobody in. */
export async function becomeNode(config: ClientConfig, name: string, clock: Clock): Promise<Enrolment> {
  const unnamed = await createApiClient(config, { clock });
  try {
    const found = await unnamed.get<corev1.Node>(resources.nodes, { name }).catch(unlessMissing);
    if (found !== undefined)
      throw new Error(`The lab has a node ${name}: choose another --node-name, or \`kubectl delete node ${name}\` first if it is gone`);
    const { token: _, ...rest } = config;
    return await enrolmentOf(unnamed, rest, name, clock);
  } catch (error) {
    if (isApiError(error) && error.code === 401)
      throw new Error("The lab rejected the token: it has expired or was deleted", { cause: error });
    throw error;
  } finally {
    await unnamed.close();
  }
}

/** For a machine that joined before: by the name that it has, whatever became of the token. */
export async function remainNode(config: ClientConfig, name: string, clock: Clock): Promise<Enrolment> {
  const known = await createApiClient(config, { clock });
  try {
    return await enrolmentOf(known, config, name, clock);
  } finally {
    await known.close();
  }
}

async function enrolmentOf(asker: ApiClient, config: ClientConfig, name: string, clock: Clock): Promise<Enrolment> {
  const identity = await requestCertificate({ client: asker, clock }, clientCertificateOf(name), AbortSignal.timeout(stepMsMax));
  const client = await createApiClient({ ...config, clientCertificateData: identity.cert, clientKeyData: identity.key }, { clock });
  return { client, identity };
}

/** Says where this machine is; resolves with the link that the lab has made to it. */
export async function requestLink(client: ApiClient, name: string, address: string, clock: Clock): Promise<RemoteLink> {
  const metadata = { name, annotations: { [hostAddressAnnotation]: address }, labels: { [remoteHostLabel]: "true" } };
  const found = await client.get<corev1.Node>(resources.nodes, { name }).catch(unlessMissing);
  if (found === undefined) await client.create<corev1.Node>(resources.nodes, { apiVersion: "v1", kind: "Node", metadata });
  else await client.patch(resources.nodes, { name }, { type: "merge", body: { metadata } });
  const read = async (): Promise<string | undefined> =>
    (await client.get<corev1.Node>(resources.nodes, { name })).metadata?.annotations?.[linkAnnotation];
  const text = await pollUntil(read, { clock, intervalMs: pollMs, timeoutMs: stepMsMax });
  if (text === undefined) throw new Error(`The lab did not create a link to ${address}. See \`logs/machines.log\` in its state directory`);
  return parseLink(text);
}

/** Writes what the node's processes need to be known to the lab. */
export async function writeIdentity(
  { client, clock }: { readonly client: ApiClient; readonly clock: Clock },
  node: { readonly name: string; readonly link: RemoteLink; readonly identity: KeyedCertificate; readonly ca: string },
  paths: LabPaths,
): Promise<void> {
  const { name, link, identity, ca } = node;
  const request = (wish: CertificateOptions): Promise<KeyedCertificate> =>
    requestCertificate({ client, clock }, wish, AbortSignal.timeout(stepMsMax));
  const [serving, proxy] = await Promise.all([request(servingCertificateOf(name, [link.address, "127.0.0.1"])), request(proxyCertificate)]);
  for (const folder of [paths.pki, paths.kubeconfigs]) makeDirectory(folder);
  const write = (file: string, text: string): void => writeDurably(file, text, { mode: 0o600 });
  write(`${paths.pki}/ca.crt`, ca);
  write(`${paths.pki}/${name}.key`, serving.key);
  write(`${paths.pki}/${name}.crt`, serving.cert);
  const [server, grpcServer] = [`https://${link.apiserver}:${apiserverPorts.rest}`, `${link.apiserver}:${apiserverPorts.grpc}`];
  for (const [user, keyed] of [[name, identity] as const, [`${name}-proxy`, proxy] as const])
    write(`${paths.kubeconfigs}/${user}`, formatKubeconfig({ cluster: "lenj", user, server, grpcServer, ca, ...keyed }));
}

/** This machine's address on the way to the lab's. */
export function addressTowards({ address, port }: { readonly address: string; readonly port: number }): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: address, port }, () => {
      resolve(socket.localAddress ?? "");
      socket.destroy();
    });
    socket.once("error", reject);
  });
}

const unlessMissing = ignoring(isNotFound);
