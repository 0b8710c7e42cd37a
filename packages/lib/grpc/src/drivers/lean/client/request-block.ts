import type { CallHeaders } from "../../../client-port.js";
import { encodeFields } from "../hpack/encoder.js";

const ownHeaders: CallHeaders = [["user-agent", "lenj"]];

/** The header block of a call, as every call to `path` has it; a deadline may follow. */
export function requestBlock(path: string, target: string, isSecure: boolean, headers: CallHeaders = ownHeaders): Buffer {
  return encodeFields([
    [":method", "POST"],
    [":scheme", isSecure ? "https" : "http"],
    [":path", path],
    [":authority", target.startsWith("unix:") ? "localhost" : target],
    ["te", "trailers"],
    ["content-type", "application/grpc"],
    ...headers,
  ]);
}
