// What gRPC reads from a request's header list.

import type { RpcMetadata } from "../../port.js";
import { grpcStatus } from "../../status.js";
import { type HeaderList, valueOf } from "./header-list.js";
import type { Refusal } from "./status.js";

export interface RequestHead extends RpcMetadata {
  readonly path: string;
  readonly timeoutMs: number | undefined;
  readonly isGzip: boolean;
  /** Of grpc-encoding; empty when there is none. */
  readonly encoding: string;
  /** Declared sum of DATA payloads, if any. */
  readonly contentLength: number | undefined;
  readonly refusal: Refusal | undefined;
}

export function requestHeadOf({ method, path, fields, contentLength }: HeaderList): RequestHead {
  const timeout = valueOf(fields, "grpc-timeout");
  const timeoutMs = timeout === undefined ? undefined : parseTimeoutMs(timeout);
  const encoding = valueOf(fields, "grpc-encoding") ?? "";
  return {
    path,
    timeoutMs: typeof timeoutMs === "number" ? timeoutMs : undefined,
    isGzip: encoding === "gzip",
    encoding,
    contentLength,
    refusal: refusalOf(
      { method, encoding, type: valueOf(fields, "content-type") ?? "" },
      typeof timeoutMs === "string" ? timeoutMs : undefined,
    ),
    fields,
    get: (name) => valueOf(fields, name),
  };
}

function refusalOf(
  { method, encoding, type }: { readonly method: string; readonly encoding: string; readonly type: string },
  timeoutFault: string | undefined,
): Refusal | undefined {
  const { INTERNAL: internal, UNIMPLEMENTED: unimplemented } = grpcStatus;
  if (!/^application\/grpc($|[+;])/.test(type))
    return { httpStatus: 415, code: internal, details: `invalid gRPC request content-type "${type}"` };
  if (method !== "POST")
    return { httpStatus: 405, code: internal, details: `Received a HEADERS frame with :method "${method}" which should be POST` };
  if (timeoutFault !== undefined) return { httpStatus: 200, code: internal, details: `transport: malformed time-out: ${timeoutFault}` };
  if (encoding !== "" && encoding !== "identity" && encoding !== "gzip")
    return {
      httpStatus: 200,
      code: unimplemented,
      details: `grpc: Decompressor is not installed for grpc-encoding "${encoding}"`,
      acceptEncoding: true,
    };
  return undefined;
}

const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };

/** At most eight digits and a unit; or, as text, what is wrong (in grpc-go's words). */
function parseTimeoutMs(text: string): number | string {
  if (text.length < 2) return `transport: timeout string is too short: "${text}"`;
  if (text.length > 9) return `transport: timeout string is too long: "${text}"`;
  const unit = unitMs[text.slice(-1)];
  if (unit === undefined) return `transport: timeout unit is not recognized: "${text}"`;
  const digits = text.slice(0, -1);
  return /^\d+$/.test(digits) ? Number(digits) * unit : `strconv.ParseInt: parsing "${digits}": invalid syntax`;
}
