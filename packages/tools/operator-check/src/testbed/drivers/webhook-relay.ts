// Stands in for the operator's webhook Service: one port that leads to the newest replica that listens.
//
// Owns:  the listener and its connections; close() ends them.
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { dirname, join } from "node:path";
import { connect as connectTLS } from "node:tls";
import { listen, relay } from "@lenj/base";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";
import { CheckError, type Webhooks } from "../../check.js";
import type { ReplicaSetup } from "../../testbed.js";

const loopback = "127.0.0.1";
const probeTimeoutMs = 5_000;
/** Reused by later runs. */
let issued: { readonly names: string; readonly files: Record<"tls.crt" | "tls.key" | "ca.crt", string> } | undefined;

export interface WebhookRelay {
  readonly endpoint: { readonly host: string; readonly port: number };
  /** The parent of the certificate's directory. */
  readonly directory: string;
  /** PEM. */
  readonly ca: string;
  addReplica(): Promise<Omit<ReplicaSetup, "commandPrefix">>;
  close(): void;
}

/** Writes a serving certificate even without `webhooks`, because many operators do not start without one. */
export async function startWebhookRelay(webhooks: Webhooks | undefined, directory: string, host = loopback): Promise<WebhookRelay> {
  if (webhooks?.port !== undefined) await refuseUsedPort(webhooks.port);
  const temporary = join(directory, "tmp");
  // controller-runtime's default, below the temporary directory.
  const certificates = join(temporary, "k8s-webhook-server", "serving-certs");
  const ca = await writeCertificate(certificates, webhooks, host);
  const ports: number[] = [];
  const sockets = new Set<Socket>();
  const forward = (client: Socket, [port, ...older]: readonly number[]): void => {
    if (port === undefined) return void client.destroy();
    const onRefused = (): void => forward(client, older);
    const replica = connect({ port, host: loopback, noDelay: true }).once("error", onRefused);
    replica.once("connect", () => void relay(client, replica.off("error", onRefused)));
  };
  const server = createServer({ allowHalfOpen: true }, (client) => {
    sockets.add(client);
    client.on("error", () => client.destroy()).once("close", () => sockets.delete(client));
    forward(client, ports);
  });
  return {
    endpoint: { host, port: await listen(server, 0, host) },
    directory: dirname(certificates),
    ca,
    addReplica: async () => {
      const port = webhooks?.port ?? (await findFreePort());
      ports.unshift(port);
      let isReady = webhooks === undefined;
      return {
        env: { TMPDIR: temporary, TMP: temporary, WEBHOOK_CERT_DIR: certificates, WEBHOOK_PORT: String(port) },
        isReady: async () => (isReady ||= await acceptsTLS(port)),
      };
    },
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** Returns the CA's certificate. */
async function writeCertificate(directory: string, webhooks: Webhooks | undefined, host: string): Promise<string> {
  const dnsNames = ["localhost", ...(webhooks?.services ?? []).map(({ name, namespace }) => `${name}.${namespace}.svc`)];
  const names = [host, ...dnsNames].join();
  if (issued?.names !== names) {
    const validity = { validDays: 365, nowMs: Date.now() };
    const ca = await createAuthority({ commonName: "lenj-webhook-ca", ...validity });
    const { cert, key } = await issueCertificate(ca, {
      commonName: "lenj-webhook",
      dnsNames,
      ipAddresses: [host],
      usages: ["server"],
      ...validity,
    });
    issued = { names, files: { "tls.crt": cert, "tls.key": key, "ca.crt": ca.cert } };
  }
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of Object.entries(issued.files)) writeFileSync(join(directory, name), text, { mode: 0o600 });
  return issued.files["ca.crt"];
}

/** Webhook calls must never go to another program. */
async function refuseUsedPort(port: number): Promise<void> {
  await findFreePort(port).catch((cause: Error) => {
    throw new CheckError(
      `Cannot use the webhook port ${port}: ${cause.message}. Free it, or make the operator listen on $(WEBHOOK_PORT).`,
      { cause },
    );
  });
}

async function findFreePort(wanted = 0): Promise<number> {
  const server = createServer();
  const port = await listen(server, wanted);
  await once(server.close(), "close");
  return port;
}

/** Completes the handshake, or the operator would log an error. Nothing is sent, so the certificate does not matter. */
function acceptsTLS(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connectTLS({ host: loopback, port, rejectUnauthorized: false, timeout: probeTimeoutMs }, () => {
      resolve(true);
      socket.end().resume();
    });
    for (const event of ["error", "timeout"]) socket.on(event, () => socket.destroy());
    socket.once("close", () => resolve(false));
  });
}
