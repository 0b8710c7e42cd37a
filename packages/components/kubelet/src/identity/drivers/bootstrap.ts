// TLS bootstrapping: requests a client certificate with the token in --bootstrap-kubeconfig and writes the kubelet's kubeconfig.
// Source: pkg/kubelet/certificate/bootstrap.

import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Clock, Logger } from "@lenj/base";
import { componentAgent } from "@lenj/base";
import { makeDirectory, writeDurably } from "@lenj/base/durable";
import { type ClientConfig, createApiClient, formatKubeconfig, loadKubeconfig } from "@lenj/client";
import type { ClientRequest } from "@lenj/component-base";
import type { KeyedCertificate } from "@lenj/component-base/pki";
import type { Registry } from "prom-client";
import { withCertificateMetrics } from "../../metrics/drivers/certificate-metrics.js";
import { type KubeletOptions, nodeName } from "../../options.js";
import { type RenewalPorts, renewCertificates, type Validity } from "../certificate-renewal.js";
import type { ReplaceableClient } from "../replaceable-client.js";
import { clientCertificateOf, requestCertificate, servingCertificateOf } from "../request-certificate.js";

/** Does nothing if the kubeconfig exists. Resolves when the certificate is issued, which may need manual approval. */
export async function bootstrapIdentity(
  options: KubeletOptions,
  { clock, logger, signal }: { readonly clock: Clock; readonly logger: Logger; readonly signal: AbortSignal },
): Promise<void> {
  const { kubeconfig: file, bootstrapKubeconfig } = options;
  if (bootstrapKubeconfig === "" || file === "" || existsSync(file)) return;
  const config = await loadKubeconfig(bootstrapKubeconfig);
  const client = await createApiClient({ ...config, userAgent: componentAgent("kubelet") }, { clock, logger });
  const user = nodeName(options);
  try {
    logger.info("Requesting a client certificate", { node: user, server: config.server });
    const identity = await requestCertificate({ client, clock }, clientCertificateOf(user), signal);
    writeIdentity(file, { user, config, identity });
    logger.info("Got a client certificate", { kubeconfig: file });
  } finally {
    await client.close();
  }
}

/** Keeps the client certificate of `--kubeconfig` one that counts, for `client`, which uses it. */
export async function keepIdentity(
  options: KubeletOptions,
  {
    client,
    metrics,
    ...context
  }: Pick<RenewalPorts, "clock" | "random" | "logger"> & {
    readonly client: ReplaceableClient;
    readonly metrics?: Registry;
    readonly onRequest?: (request: ClientRequest) => void;
  },
  signal: AbortSignal,
): Promise<void> {
  const file = options.kubeconfig;
  const user = nodeName(options);
  let config = await loadKubeconfig(file);
  await renewCertificates(
    withCertificateMetrics(
      {
        ...context,
        client,
        kind: "client" as const,
        options: clientCertificateOf(user),
        validity: () => (config.clientCertificateData === undefined ? undefined : validityOf(config.clientCertificateData)),
        use: async (identity) => {
          writeIdentity(file, { user, config, identity });
          config = await loadKubeconfig(file);
          client.replace(await createApiClient({ ...config, userAgent: componentAgent("kubelet") }, context));
        },
      },
      metrics,
    ),
    signal,
  );
}

/** Keeps what the kubelet's server shows a certificate that the cluster issued. Until there is one it shows its own. */
export async function keepServingCertificate(
  options: KubeletOptions,
  {
    addresses,
    show,
    metrics,
    ...context
  }: Pick<RenewalPorts, "client" | "clock" | "random" | "logger"> & {
    readonly addresses: readonly string[];
    readonly metrics?: Registry;
    readonly show: (identity: KeyedCertificate) => void;
  },
  signal: AbortSignal,
): Promise<void> {
  const directory = options.certDir === "" ? `${options.rootDir}/pki` : options.certDir;
  // Upstream's name and form: the certificate, then its key.
  const file = `${directory}/kubelet-server-current.pem`;
  let current = existsSync(file) ? readFileSync(file, "utf8") : undefined;
  if (current !== undefined) show({ cert: current, key: current });
  await renewCertificates(
    withCertificateMetrics(
      {
        ...context,
        kind: "serving" as const,
        options: servingCertificateOf(nodeName(options), addresses),
        validity: () => (current === undefined ? { fromMs: 0, untilMs: 0 } : validityOf(current)),
        use: async (identity) => {
          current = `${identity.cert.trimEnd()}\n${identity.key}`;
          makeDirectory(directory, 0o755);
          writeDurably(file, current, { mode: 0o600 });
          show(identity);
          await Promise.resolve();
        },
      },
      metrics,
    ),
    signal,
  );
}

function validityOf(certificate: string | Buffer): Validity {
  const { validFrom, validTo } = new X509Certificate(certificate);
  return { fromMs: Date.parse(validFrom), untilMs: Date.parse(validTo) };
}

/** Replaced as a whole: a kubeconfig is complete whenever the kubelet is killed. */
function writeIdentity(
  file: string,
  { user, config, identity }: { readonly user: string; readonly config: ClientConfig; readonly identity: KeyedCertificate },
): void {
  const { server, grpcServer, tlsServerName, caData: ca = "" } = config;
  const others = { ...(grpcServer !== undefined && { grpcServer }), ...(tlsServerName !== undefined && { tlsServerName }) };
  makeDirectory(dirname(file), 0o755);
  writeDurably(file, formatKubeconfig({ cluster: "default-cluster", user, server, ca, ...identity, ...others }), { mode: 0o600 });
}
