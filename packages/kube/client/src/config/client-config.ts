// The address of an api-server and the credentials for it: one context of a kubeconfig, resolved.

/** How to run a credential plugin. Source: client.authentication.k8s.io/v1. */
export interface ExecConfig {
  /** A name to be looked up in PATH, or an absolute path. */
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly apiVersion: string;
  readonly interactiveMode: "Never" | "IfAvailable" | "Always";
  readonly installHint?: string;
  /** The cluster information passed to the plugin, if it has `provideClusterInfo`. */
  readonly cluster?: Readonly<Record<string, unknown>>;
}

export interface ClientConfig {
  /** https://host:port, optionally with a path prefix. */
  readonly server: string;
  /** host:port of the gRPC API. Default: only REST is used. */
  readonly grpcServer?: string;
  /** The CA certificates that verify the server, as PEM. Default: the system's roots. */
  readonly caData?: string;
  /** The client certificate and its key, as PEM. */
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  /** A bearer token. */
  readonly token?: string;
  /** The path of a bearer token. It is reread at most once a minute, because bound tokens rotate. Takes precedence over `token`. */
  readonly tokenFile?: string;
  /** Basic authentication, used only if there is no token. */
  readonly username?: string;
  readonly password?: string;
  /** A credential plugin. It runs again when its credentials expire. A client with a plugin uses only REST. */
  readonly exec?: ExecConfig;
  /** Skips verification of the server's certificate. Default: false. */
  readonly insecureSkipTLSVerify?: boolean;
  /** Name to verify the server's certificate against instead of the host. */
  readonly tlsServerName?: string;
  /** The namespace of the context, or "default". The client does not apply it to calls; pass it yourself. */
  readonly namespace: string;
  /** Such as "kube-scheduler/v1.36.0". The part before the slash is the default field manager. */
  readonly userAgent?: string;
}
