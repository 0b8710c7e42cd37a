// The CA that signs CertificateSigningRequests. Its key is created for the first certificate, and outlives the controller manager.
import type { ControllerPorts } from "@lenj/cluster/control-plane";
import type { Supervisor } from "../backend/supervisor.js";
import { encode, objectID, sequence } from "./der.js";
import { generateKey } from "./rsa.js";
import {
  alternativeNameExtensions,
  alternativeNames,
  basicConstraints,
  createCertificate,
  decodeName,
  encodeName,
  extension,
  parseRequest,
} from "./x509.js";

type Notary = NonNullable<ControllerPorts["notary"]>;

export interface Authority {
  /** In PEM. */
  key?: string;
}

/** The usages that the built-in signers allow: their bits in KeyUsage, and their identifiers in ExtendedKeyUsage. */
const keyUsages = new Map([
  ["digital signature", 0x80],
  ["key encipherment", 0x20],
]);
const extendedKeyUsages = new Map([
  ["server auth", "2b06010505070301"],
  ["client auth", "2b06010505070302"],
]);

export const readRequest: Notary["read"] = async (pem) => {
  const request = parseRequest(pem);
  const valuesOf = (wanted: string): string[] => decodeName(request.subject).flatMap(([type, value]) => (type === wanted ? [value] : []));
  return {
    commonName: valuesOf("CN")[0] ?? "",
    organizations: valuesOf("O"),
    dnsNames: alternativeNames(request, "DNS"),
    ipAddresses: alternativeNames(request, "IP"),
    emailAddresses: alternativeNames(request, "email"),
    uris: alternativeNames(request, "URI"),
  };
};

export function createNotary({ loop, own }: Supervisor, authority: Authority): Notary {
  let key = authority.key === undefined ? undefined : Promise.resolve(authority.key);
  return {
    read: readRequest,
    async sign(pem, { usages, notBeforeMs, notAfterMs }) {
      const unknown = usages.find((usage) => !keyUsages.has(usage) && !extendedKeyUsages.has(usage));
      if (unknown !== undefined) throw new Error(`a virtual lab does not support the usage "${unknown}"`);
      const request = parseRequest(pem);
      const bits = usages.reduce((all, usage) => all | (keyUsages.get(usage) ?? 0), 0);
      const purposes = usages.flatMap((usage) => extendedKeyUsages.get(usage) ?? []).map(objectID);
      const extensions = [
        // A bit string begins with the number of its unused bits.
        ...(bits === 0 ? [] : [extension("551d0f", encode(3, Uint8Array.of(bits === 0x80 ? 7 : 5, bits)), true)]),
        ...(purposes.length === 0 ? [] : [extension("551d25", sequence(...purposes))]),
        basicConstraints(false),
        ...alternativeNameExtensions(request),
      ];
      const random = loop.newRandom();
      key ??= generateKey(2048, random, own.clock);
      authority.key = await key;
      return createCertificate(
        { ...request, extensions, issuer: encodeName("/CN=kubernetes"), notBeforeMs, notAfterMs },
        authority.key,
        random,
      );
    },
  };
}
