import { getOrInsert } from "@lenj/base";
import { decodeBase64, decodeUTF8 } from "@lenj/base/bytes";
import type { RpcCall, RpcPeer } from "@lenj/grpc";
import type { ClientCertificate, Credentials, RequestHeaders } from "../../auth/ports.js";

/** Whoever is at the other end of a connection, as the listener hands it to the driver, or a caller in the same process says it. */
export interface GrpcPeer extends RpcPeer {
  readonly certificate: ClientCertificate | undefined;
}

/** What a call carries to prove who sent it. */
export function callCredentials({ metadata, peer }: Pick<RpcCall, "metadata" | "peer">): Credentials {
  const headers = headersOf(metadata.fields);
  const token = /^Bearer\s+(\S+)\s*$/i.exec(headers.get("authorization")?.[0] ?? "")?.[1];
  return { clientCertificate: (peer as GrpcPeer).certificate, bearerToken: token, headers };
}

const extraNames = new Set(["impersonate-extra-bin", "x-remote-extra-bin"]);

/**
 * Binary metadata are none of HTTP's headers, but for two: the name of a header cannot hold every key of a user's extra information, so
 * `impersonate-extra-bin` and, from front proxies, `x-remote-extra-bin` have `key=value`.
 */
function headersOf(fields: readonly string[]): RequestHeaders {
  const headers = new Map<string, string[]>();
  const add = (name: string, value: string): void => {
    getOrInsert(headers, name, () => []).push(value);
  };
  for (let at = 0; at < fields.length; at += 2) {
    const [name, value] = [fields[at] as string, fields[at + 1] as string];
    if (!name.endsWith("-bin")) add(name, value);
    else if (extraNames.has(name))
      for (const part of value.split(",")) {
        const extra = decodeUTF8(decodeBase64(part));
        add(
          `${name.slice(0, -"bin".length)}${encodeURIComponent(extra.slice(0, extra.indexOf("=")))}`,
          extra.slice(extra.indexOf("=") + 1),
        );
      }
  }
  return headers;
}

/** Without the port. */
export function peerAddressOf({ peer }: Pick<RpcCall, "peer">): string {
  return peer.address.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
}

/** Without the name that a gRPC library appends to its program's, which would become part of the field manager. */
export function userAgentOf({ metadata }: Pick<RpcCall, "metadata">): string {
  return metadata.get("user-agent")?.split(" grpc-")[0] ?? "";
}
