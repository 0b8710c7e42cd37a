// API servers that start in the same state, with the same seed and time. After the same requests, even their UIDs and versions are equal.
import { builtinResources } from "@lenj/api";
import { SeededRandom } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { createAuthority, issueCertificate, type KeyedCertificate } from "@lenj/component-base/pki";
import { createRBACAuth, withTokens } from "../../auth/in-process.js";
import { GrpcServer } from "../../drivers/grpc/server.js";
import { listenHTTPS } from "../../drivers/http/https-front.js";
import { startTestAssembly, type TestAssembly } from "../../testing/test-assembly.js";
import { createServices } from "../services.js";
import { StockClient } from "./stock-client.js";

export interface Certificates {
  readonly ca: string;
  readonly server: KeyedCertificate;
  readonly admin: KeyedCertificate;
}

export interface Twin {
  readonly test: TestAssembly;
  /** Of REST. */
  readonly port: number;
  readonly identity: KeyedCertificate & { readonly ca: string };
  readonly client: StockClient;
  /** Resolves when the server's own loops have reacted to all writes. */
  settled(): Promise<void>;
  close(): Promise<void>;
}

export async function createCertificates(): Promise<Certificates> {
  const validity = { validDays: 1, nowMs: Date.now() };
  const authority = await createAuthority({ commonName: "ca", ...validity });
  return {
    ca: authority.cert,
    server: await issueCertificate(authority, { commonName: "server", dnsNames: ["localhost"], usages: ["server"], ...validity }),
    admin: await issueCertificate(authority, { commonName: "admin", organizations: ["system:masters"], usages: ["client"], ...validity }),
  };
}

/** `succeeded`: see StockClient. */
export async function startTwin({ ca, server, admin }: Certificates, succeeded: Set<string>): Promise<Twin> {
  const clock = new ManualClock();
  const test = await startTestAssembly({
    declarations: builtinResources,
    clock,
    createAuth: async ({ reader }) => withTokens(createRBACAuth(reader, clock), "secret", { reader, clock, random: new SeededRandom(2) }),
    components: new Map([["sample", async () => ({ isHealthy: true, message: "ok", error: "" })]]),
    kubelets: { preferredAddressTypes: ["InternalIP"], cert: undefined, key: undefined, ca: undefined, connectTimeoutMs: 5_000 },
  });
  const listener = { address: "127.0.0.1", port: 0, tls: { ...server, clientCA: ca } };
  const rest = await listenHTTPS(test.rest, listener);
  const services = createServices(test.handlerContext, test.pipeline, builtinResources);
  const grpc = await GrpcServer.listen({ ...listener, services });
  const identity = { ...admin, ca };
  const client = new StockClient(grpc.port, identity, succeeded);
  let settledRevision = -1;
  return {
    test,
    port: rest.port,
    identity,
    client,
    settled: async () => {
      while (settledRevision !== test.storage.revision) {
        settledRevision = test.storage.revision;
        await test.caughtUp();
        for (let turn = 0; turn < 5; turn++) await new Promise<void>((resolve) => setImmediate(resolve));
      }
    },
    close: async () => {
      client.close();
      await Promise.all([grpc.close(), rest.close()]);
      await test.close();
    },
  };
}
