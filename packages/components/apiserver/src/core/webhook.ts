// What the server asks of a client for webhooks: admission, conversion, authentication.

/** One of `url` and `service`. */
export interface WebhookTarget {
  readonly url?: string | undefined;
  readonly service?:
    | { readonly namespace: string; readonly name: string; readonly path?: string | undefined; readonly port?: number | undefined }
    | undefined;
  /** Where to connect for `service`. Default: one of its ready endpoints. */
  readonly endpoint?: { readonly host: string; readonly port: number } | undefined;
  /** PEM in base64. Default: the CAs that the host trusts. */
  readonly caBundle?: string | undefined;
  /** Only a kubeconfig may name an http:// URL. */
  readonly allowsHTTP?: boolean;
  /** As a kubeconfig's insecure-skip-tls-verify. */
  readonly isInsecure?: boolean;
  /** What this server shows of itself, in PEM. */
  readonly clientCertificate?: { readonly cert: string; readonly key: string } | undefined;
  readonly bearerToken?: string | undefined;
}

export interface CallOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

export class WebhookTimeout extends Error {}

export interface WebhookCaller {
  /** Posts `body` as JSON (text is JSON already) and returns the answer's, in which long integers are exact; undefined for none. Rejects with an Error that says why there is none. */
  call(target: WebhookTarget, body: object | string, options: CallOptions): Promise<unknown>;
}
