// What the controllers of certificates and tokens need to run, without cryptography in what they write: that is random, and takes the
// machine's time.
import { generateKeyPairSync } from "node:crypto";
import type { ControllerPorts } from "@lenj/cluster/control-plane";
import { certificate } from "@lenj/virtual-world";

/** A request that holds its subject's name, and nothing else. */
export const requestOf = (commonName: string): string =>
  `-----BEGIN CERTIFICATE REQUEST-----\n${Buffer.from(commonName).toString("base64")}\n-----END CERTIFICATE REQUEST-----\n`;

export const authority: Pick<ControllerPorts, "notary" | "config"> = {
  notary: {
    read: async (pem) => ({
      commonName: Buffer.from(pem.split("\n")[1] ?? "", "base64").toString(),
      organizations: ["system:nodes"],
      dnsNames: [],
      ipAddresses: [],
      emailAddresses: [],
      uris: [],
    }),
    sign: async () => certificate,
  },
  config: {
    rootCA: certificate,
    // It signs nothing: Secrets come with their token.
    serviceAccountPrivateKey: generateKeyPairSync("ec", { namedCurve: "P-256" })
      .privateKey.export({ type: "pkcs8", format: "pem" })
      .toString(),
    // Tokens and their dates are old from their first moment: a young one is looked at again after a day, which no run has.
    legacyTokenCleanUpPeriodMs: -86_400_000,
  },
};
