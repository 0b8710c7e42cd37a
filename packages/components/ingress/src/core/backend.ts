// Where a request is sent, and how its headers are changed on the way.

export interface ServicePortRef {
  readonly namespace: string;
  readonly service: string;
  /** Its number or name. */
  readonly port: number | string;
}

/** HTTP/1.1 without and with TLS, and HTTP/2 without and with TLS. */
export type BackendProtocol = "http" | "https" | "h2c" | "h2";

export interface Backend {
  readonly weight: number;
  /** Undefined: it names something that is not there, or that it may not name. */
  readonly target: ServicePortRef | undefined;
  /** Default: "http". */
  readonly protocol?: BackendProtocol | undefined;
  readonly changes?: HeaderChanges;
}

export interface HeaderFilter {
  readonly set?: readonly { readonly name: string; readonly value: string }[];
  readonly add?: readonly { readonly name: string; readonly value: string }[];
  readonly remove?: readonly string[];
}

export interface HeaderChanges {
  readonly request: readonly HeaderFilter[];
  readonly response: readonly HeaderFilter[];
}

export type Headers = Record<string, string | string[]>;
