// What an api-server is built from when it lives in a test: nothing of the machine, and everybody who comes may do everything.
import { builtinResources } from "@lenj/api";
import { loadDescriptions, loadSchemaTable } from "@lenj/proto/k8s-schema";
import type { AuthModule } from "../auth/ports.js";
import { parseIPRange } from "../core/ip-range.js";
import { parsePortRange } from "../core/port-bitmap.js";
import type { ObjectStorage } from "../core/storage.js";
import type { APIServerSettings } from "../settings.js";

/** Believes the subject of a client certificate, and lets it do what it asks for. */
export const openAuth: AuthModule = {
  authenticator: {
    authenticate: ({ clientCertificate }) => ({
      outcome: "authenticated",
      user: { username: clientCertificate?.commonName ?? "", groups: clientCertificate?.organizations ?? [] },
    }),
  },
  authorizer: { authorize: () => ({ decision: "allow", reason: "" }) },
  reviews: new Map(),
  documents: [],
  hooks: [],
  close: async () => {},
};

export function openSettings(storage: ObjectStorage): APIServerSettings {
  return {
    declarations: builtinResources,
    schemaTable: loadSchemaTable(),
    loadDescriptions,
    storage,
    keyRoot: "/registry/",
    storageMediaType: "application/vnd.kubernetes.protobuf",
    createAuth: () => Promise.resolve(openAuth),
    admission: { enabled: [], disabled: [], tolerationSeconds: { notReady: 300, unreachable: 300 } },
    allowAnonymous: false,
    maxRequestsInFlight: 0,
    maxMutatingRequestsInFlight: 0,
    requestTimeoutMs: 60_000,
    advertiseAddress: "10.0.0.1",
    build: { commit: "", buildDate: "1970-01-01T00:00:00Z", runtimeVersion: process.version, platform: "linux/amd64" },
    kubelets: { preferredAddressTypes: [], cert: undefined, key: undefined, ca: undefined, connectTimeoutMs: 0 },
    serviceRanges: [parseIPRange("10.96.0.0/16")],
    nodePortRange: parsePortRange("30000-32767"),
    kubernetesServiceNodePort: 0,
    compact: undefined,
    shutdownDelayMs: 0,
    eventTTLSeconds: 3_600,
  };
}
