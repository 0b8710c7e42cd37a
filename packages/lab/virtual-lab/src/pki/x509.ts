// Certificates and certificate requests with RSA keys. Source: RFC 5280, RFC 2986.
import type { Random } from "@lenj/base";
import { decodeUTF8, encodeHex, encodeUTF8 } from "@lenj/base/bytes";
import { decode, encode, formatPEM, fromHex, integer, objectID, parsePEM, select, sequence, toBigInt } from "./der.js";
import { publicKeyOf, sha256WithRSA, sign, verify } from "./rsa.js";

/** All parts are in DER. */
export interface Identity {
  readonly subject: Uint8Array;
  readonly publicKey: Uint8Array;
  readonly extensions: readonly Uint8Array[];
}

export interface Certificate extends Identity {
  readonly issuer: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

const attributes: Readonly<Record<string, string>> = {
  CN: "550403",
  C: "550406",
  L: "550407",
  ST: "550408",
  O: "55040a",
  OU: "55040b",
  emailAddress: "2a864886f70d010901",
};
const extensionRequest = "2a864886f70d01090e";
const subjectAltName = "551d11";
/** The tags of alternative names. */
const nameTags = { email: 0x81, DNS: 0x82, URI: 0x86, IP: 0x87 };

/** `text` is such as /CN=jane/O=developers. */
export function encodeName(text: string): Uint8Array {
  const parts = text.replace(/\/$/, "").split(/\/(?=\w+=)/);
  if (parts.shift() !== "") throw new Error("the subject must have the form /CN=name/O=group");
  return sequence(
    ...parts.map((part) => {
      const [type = "", value = ""] = part.split(/=(.*)/);
      if (!Object.hasOwn(attributes, type)) throw new Error(`unknown subject attribute ${type}`);
      const stringTag = { C: 0x13, emailAddress: 0x16 }[type] ?? 0x0c;
      return encode(0x31, sequence(objectID(attributes[type] as string), encode(stringTag, encodeUTF8(value))));
    }),
  );
}

export const decodeName = (name: Uint8Array): [type: string, value: string][] =>
  decode(select(name, 0).body).flatMap((set) =>
    decode(set.body).map(({ body }): [string, string] => {
      const id = encodeHex(select(body, 0).body);
      return [Object.keys(attributes).find((type) => attributes[type] === id) ?? id, decodeUTF8(select(body, 1).body)];
    }),
  );

export const extension = (id: string, value: Uint8Array, isCritical = false): Uint8Array =>
  sequence(objectID(id), fromHex(isCritical ? "0101ff" : ""), encode(4, value));

export const basicConstraints = (isCA: boolean): Uint8Array => extension("551d13", sequence(fromHex(isCA ? "0101ff" : "")), true);

export const alternativeNameExtensions = ({ extensions }: Identity): Uint8Array[] =>
  extensions.filter((one) => encodeHex(select(one, 0, 0).body) === subjectAltName);

export const alternativeNames = (identity: Identity, type: keyof typeof nameTags): string[] =>
  alternativeNameExtensions(identity)
    .flatMap((one) => decode(select(one, 0, -1, 0).body))
    .filter(({ tag }) => tag === nameTags[type])
    .map(({ body }) => (type !== "IP" ? decodeUTF8(body) : body.length === 4 ? body.join(".") : encodeHex(body).replace(/.{4}\B/g, "$&:")));

export const createRequest = (subject: Uint8Array, key: string): string =>
  formatPEM("CERTIFICATE REQUEST", sign(sequence(integer(0n), subject, publicKeyOf(key), encode(0xa0)), key));

/** Throws unless it was signed with its own key. */
export function parseRequest(pem: string): Identity {
  const der = parsePEM("CERTIFICATE REQUEST", pem);
  const publicKey = select(der, 0, 0, 2).raw;
  if (!verify(der, publicKey)) throw new Error("unable to verify certificate request signature");
  const extensions = decode(select(der, 0, 0, 3).body)
    .filter(({ body }) => encodeHex(select(body, 0).body) === extensionRequest)
    .flatMap(({ body }) => decode(select(body, 1, 0).body).map(({ raw }) => raw));
  return { subject: select(der, 0, 0, 1).raw, publicKey, extensions };
}

/** UTCTime until 2049, then GeneralizedTime. */
function encodeTime(timeMs: number): Uint8Array {
  const text = new Date(timeMs).toISOString().replace(/[-T:]|\.\d+/g, "");
  return text < "2050" ? encode(0x17, encodeUTF8(text.slice(2))) : encode(0x18, encodeUTF8(text));
}

function decodeTime(bytes: Uint8Array): number {
  const text = decodeUTF8(bytes);
  return Date.parse(text.padStart(15, text < "50" ? "20" : "19").replace(/(....)(..)(..)(..)(..)/, "$1-$2-$3T$4:$5:"));
}

export function createCertificate(certificate: Certificate, issuerKey: string, random: Random): string {
  const { issuer, notBeforeMs, notAfterMs, subject, publicKey, extensions } = certificate;
  const [version, serialNumber] = [encode(0xa0, integer(2n)), integer(toBigInt(random.bytes(16)))];
  const validity = sequence(encodeTime(notBeforeMs), encodeTime(notAfterMs));
  const fields = [version, serialNumber, sha256WithRSA, issuer, validity, subject, publicKey, encode(0xa3, sequence(...extensions))];
  return formatPEM("CERTIFICATE", sign(sequence(...fields), issuerKey));
}

export function parseCertificate(pem: string): Omit<Certificate, "extensions"> {
  const { body } = select(parsePEM("CERTIFICATE", pem), 0, 0);
  // Version 1 has no version field.
  const first = body[0] === 0xa0 ? 3 : 2;
  return {
    issuer: select(body, first).raw,
    notBeforeMs: decodeTime(select(body, first + 1, 0).body),
    notAfterMs: decodeTime(select(body, first + 1, 1).body),
    subject: select(body, first + 2).raw,
    publicKey: select(body, first + 3).raw,
  };
}
