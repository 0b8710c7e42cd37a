// How commands reach a store or an etcd that runs: an endpoint, certificates, a user.
import { readFileSync } from "node:fs";
import { ChannelCredentials, type ClientOptions, Metadata } from "@grpc/grpc-js";
import { defined, SystemClock, tlsPeerOf } from "@lenj/base";
import { Connection } from "@lenj/grpc";
import { etcdserverpb } from "@lenj/proto/etcd";

const connectTimeoutMs = 10_000;
const keepAlive = { timeMs: 30_000, timeoutMs: 10_000 };

export interface EndpointAccess {
  /** PEM. Absent: plain unless the endpoint says https. */
  readonly tls: { readonly ca: Buffer | undefined; readonly cert: Buffer | undefined; readonly key: Buffer | undefined } | undefined;
  /** "name:password". */
  readonly user: string | undefined;
}

/** etcdctl's flags of the same names. */
export interface AccessFlags {
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly user?: string;
}

export function readAccess({ cacert, cert, key, user }: AccessFlags): EndpointAccess {
  const read = (file: string | undefined): Buffer | undefined => (file === undefined ? undefined : readFileSync(file));
  const hasTLS = cacert !== undefined || cert !== undefined;
  return { tls: hasTLS ? { ca: read(cacert), cert: read(cert), key: read(key) } : undefined, user };
}

/** The arguments of a generated client, whose channel overrides the first two. `endpoint` is "host:port" or a URL. */
export function channelOf(endpoint: string, { tls }: EndpointAccess): [string, ChannelCredentials, ClientOptions] {
  const target = endpoint.replace(/^https?:\/\//, "").replace(/\/$/, "");
  const pem = defined({ ca: tls?.ca?.toString(), cert: tls?.cert?.toString(), key: tls?.key?.toString() });
  const secure = endpoint.startsWith("https://") || tls !== undefined ? { ...pem, ...tlsPeerOf(target) } : undefined;
  const { client } = new Connection({ target, tls: secure, connectTimeoutMs, keepAlive, clock: new SystemClock() });
  return [target, ChannelCredentials.createInsecure(), { channelOverride: client.getChannel() }];
}

/** The metadata of calls, with a token when there is a user. */
export async function authenticate(endpoint: string, access: EndpointAccess): Promise<Metadata> {
  const metadata = new Metadata();
  if (access.user === undefined) return metadata;
  const client = new etcdserverpb.AuthClient(...channelOf(endpoint, access));
  const at = access.user.indexOf(":");
  const request = { name: at < 0 ? access.user : access.user.slice(0, at), password: at < 0 ? "" : access.user.slice(at + 1) };
  const token = await new Promise<string>((resolve, reject) => {
    client.authenticate(request, (error, response) => (error === null ? resolve(response.token) : reject(error)));
  }).finally(() => client.close());
  metadata.set("token", token);
  return metadata;
}
