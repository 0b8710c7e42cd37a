// What gRPC clients of every language read from a failure by their own libraries (Go's status.Details(), Java's StatusProto):
// google.rpc.Status with an ErrorInfo, the fields at fault and the time to wait.
// Source: googleapis google/rpc/status.proto and error_details.proto. Few fields, so they are written by hand.
// Reflection describes them by proto/grpc/details/error_details.proto.
import type { Status } from "@lenj/apimachinery";

/** Trailers have to stay small. */
const causesMax = 20;

export function encodeErrorDetails(code: number, status: Status): Buffer {
  const { details = {}, reason = "", message = "" } = status;
  const {
    causes = [],
    retryAfterSeconds = 0,
    ...subject
  } = details as Record<string, unknown> & {
    causes?: { field?: string; message?: string; reason?: string }[];
    retryAfterSeconds?: number;
  };
  const about = Object.entries(subject).filter((entry): entry is [string, string] => typeof entry[1] === "string" && entry[1] !== "");
  const info = [text(1, reason), text(2, "lenj.dev"), ...about.map(([key, value]) => bytes(3, text(1, key), text(2, value)))];
  const violations = causes
    .slice(0, causesMax)
    .map((cause) => bytes(1, text(1, cause.field ?? ""), text(2, cause.message ?? ""), text(3, cause.reason ?? "")));
  return Buffer.concat([
    number(1, code),
    text(2, message),
    any("ErrorInfo", ...info),
    ...(violations.length === 0 ? [] : [any("BadRequest", ...violations)]),
    ...(retryAfterSeconds > 0 ? [any("RetryInfo", bytes(1, number(1, retryAfterSeconds)))] : []),
  ]);
}

const any = (type: string, ...parts: Buffer[]): Buffer => bytes(3, text(1, `type.googleapis.com/google.rpc.${type}`), bytes(2, ...parts));
const text = (field: number, value: string): Buffer => (value === "" ? Buffer.alloc(0) : bytes(field, Buffer.from(value)));
const number = (field: number, value: number): Buffer => Buffer.concat([varint(field << 3), varint(value)]);

function bytes(field: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([varint((field << 3) | 2), varint(content.length), content]);
}

/** Of a value below 2^31. */
function varint(value: number): Buffer {
  const out: number[] = [];
  let rest = value;
  for (; rest > 0x7f; rest >>>= 7) out.push((rest & 0x7f) | 0x80);
  return Buffer.from([...out, rest]);
}
