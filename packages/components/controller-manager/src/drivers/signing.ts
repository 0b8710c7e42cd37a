// Keys and certificates, which need node:crypto.
import { X509Certificate } from "node:crypto";

export { LegacyTokenSigner } from "../controllers/service-account-token/legacy-token.js";
export { readSigningAuthority } from "./signing-authority.js";

export const certificateExpiryMs = (certificate: Uint8Array): number => Date.parse(new X509Certificate(certificate).validTo);
