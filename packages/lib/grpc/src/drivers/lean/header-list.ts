// A request's header list: whether HTTP/2 allows it (RFC 9113, section 8).
import { entryOverheadBytes } from "./hpack/dynamic-table.js";
import { headerListBytesMax } from "./limits.js";

export interface HeaderList {
  readonly method: string;
  readonly path: string;
  readonly authority: string | undefined;
  /** Names in lower case and values in turn, as they came; without those that begin with a colon. */
  readonly fields: readonly string[];
  /** Declared sum of DATA payloads, if any. */
  readonly contentLength: number | undefined;
}

/** Why a list ends its stream instead of being answered. */
export type HeadFault = "malformed" | "tooLarge";

const pseudoNames = [":method", ":scheme", ":path", ":authority"];
const connectionNames = new Set(["connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade"]);
const invalidName = /[^\x21-\x7e]|[A-Z:]/;
const invalidValue = /[\0\r\n]|^[ \t]|[ \t]$/;

/** Takes the fields of one block after another. */
export class HeaderReader {
  #fields: string[] = [];
  #pseudo = new Map<string, string>();
  #bytes = 0;
  #fault: HeadFault | undefined;
  #hasRegular = false;

  reset(): void {
    this.#fields = [];
    this.#pseudo = new Map();
    this.#bytes = 0;
    this.#fault = undefined;
    this.#hasRegular = false;
  }

  readonly onField = (name: string, value: string): void => {
    this.#bytes += name.length + value.length + entryOverheadBytes;
    if (this.#bytes > headerListBytesMax) this.#fault ??= "tooLarge";
    if (this.#fault !== undefined) return;
    if (name.startsWith(":")) this.#onPseudo(name, value);
    else this.#onRegular(name, value);
  };

  /** Of trailers nothing is used, but they must be well-formed. */
  trailers(): HeadFault | undefined {
    return this.#fault ?? (this.#pseudo.size > 0 ? "malformed" : undefined);
  }

  request(): HeaderList | HeadFault {
    if (this.#fault !== undefined) return this.#fault;
    const method = this.#pseudo.get(":method");
    const path = this.#pseudo.get(":path");
    if (method === undefined || path === undefined || path === "" || !this.#pseudo.has(":scheme")) return "malformed";
    const length = valueOf(this.#fields, "content-length");
    if (length !== undefined && !/^\d{1,15}$/.test(length)) return "malformed";
    return {
      method,
      path,
      authority: this.#pseudo.get(":authority"),
      fields: this.#fields,
      contentLength: length === undefined ? undefined : Number(length),
    };
  }

  /**
   * `:authority` is taken as it comes: clients of grpc-go's older resolvers put a whole URL there ("https://127.0.0.1:2379").
   */
  #onPseudo(name: string, value: string): void {
    if (this.#hasRegular || this.#pseudo.has(name) || !pseudoNames.includes(name) || /[\0\r\n]/.test(value)) this.#fault = "malformed";
    else this.#pseudo.set(name, value);
  }

  #onRegular(name: string, value: string): void {
    this.#hasRegular = true;
    const isConnectionSpecific = connectionNames.has(name) || (name === "te" && value !== "trailers");
    if (name === "" || invalidName.test(name) || invalidValue.test(value) || isConnectionSpecific) this.#fault = "malformed";
    else this.#fields.push(name, value);
  }
}

/** The first value of a name. */
export function valueOf(fields: readonly string[], name: string): string | undefined {
  for (let at = 0; at < fields.length; at += 2) if (fields[at] === name) return fields[at + 1];
  return undefined;
}
