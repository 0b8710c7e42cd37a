// What a server says about a call in its headers and trailers.

import type { RpcStatus } from "../../../port.js";
import { grpcStatus } from "../../../status.js";

const noMetadata: ReadonlyMap<string, Buffer> = new Map();

export class ResponseHead {
  #httpStatus = "";
  #grpcStatus: string | undefined;
  #details = "";
  #binary: Map<string, Buffer> | undefined;

  add(name: string, value: string): void {
    if (name === ":status") this.#httpStatus = value;
    else if (name === "grpc-status") this.#grpcStatus = value;
    else if (name === "grpc-message") this.#details = decodeDetails(value);
    else if (name.endsWith("-bin")) (this.#binary ??= new Map()).set(name, Buffer.from(value, "base64"));
  }

  /** Metadata whose names end in `-bin`. */
  get binary(): ReadonlyMap<string, Buffer> {
    return this.#binary ?? noMetadata;
  }

  /** At the stream's end. */
  status(): RpcStatus {
    if (this.#grpcStatus !== undefined) return { code: Number(this.#grpcStatus), details: this.#details };
    const { UNAVAILABLE: unavailable, UNKNOWN: unknown } = grpcStatus;
    // As gRPC maps HTTP's answers of those who are between a client and its server.
    const code = ["429", "502", "503", "504"].includes(this.#httpStatus) ? unavailable : unknown;
    if (this.#httpStatus !== "200") return { code, details: `Received HTTP status code ${this.#httpStatus}` };
    return { code: unavailable, details: "the stream ended without a status" };
  }
}

/** Percent-encoding; what is none stays as it is. */
function decodeDetails(text: string): string {
  const bytes = text.replace(/%([0-9a-fA-F]{2})/g, (_whole, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return Buffer.from(bytes, "latin1").toString("utf8");
}
