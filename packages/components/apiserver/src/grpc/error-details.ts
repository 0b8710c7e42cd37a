// What gRPC clients of every language read from a failure by their own libraries (Go's status.Details(), Java's StatusProto):
// google.rpc.Status with an ErrorInfo, the fields at fault and the time to wait.
// Source: googleapis google/rpc/status.proto and error_details.proto. Few fields, so they are written by hand.
// Reflection describes them by proto/grpc/details/error_details.proto.
import type { Status } from "@lenj/apimachinery";
import type { Bytes } from "@lenj/base/bytes";
import { finish, tag, Writer, wireType } from "@lenj/base/wire";

/** Trailers have to stay small. */
const causesMax = 20;

export function encodeErrorDetails(code: number, status: Status): Bytes {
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
  const writer = text(Writer.create().uint32(tag(1, wireType.varint)).int32(code), 2, message);
  detail(writer, "ErrorInfo", () => {
    text(text(writer, 1, reason), 2, "lenj.dev");
    for (const [key, value] of about) nested(writer, 3, () => text(text(writer, 1, key), 2, value));
  });
  if (causes.length > 0) {
    detail(writer, "BadRequest", () => {
      for (const cause of causes.slice(0, causesMax))
        nested(writer, 1, () => text(text(text(writer, 1, cause.field), 2, cause.message), 3, cause.reason));
    });
  }
  if (retryAfterSeconds > 0)
    detail(writer, "RetryInfo", () => nested(writer, 1, () => writer.uint32(tag(1, wireType.varint)).int32(retryAfterSeconds)));
  return finish(writer);
}

/** One google.protobuf.Any in `details`. */
function detail(writer: Writer, type: string, write: () => void): void {
  nested(writer, 3, () => nested(text(writer, 1, `type.googleapis.com/google.rpc.${type}`), 2, write));
}

function nested(writer: Writer, field: number, write: () => void): void {
  writer.uint32(tag(field, wireType.bytes)).fork();
  write();
  writer.ldelim();
}

const text = (writer: Writer, field: number, value = ""): Writer =>
  value === "" ? writer : writer.uint32(tag(field, wireType.bytes)).string(value);
