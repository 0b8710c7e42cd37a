import type { CertificateOptions } from "./request-certificate.js";

export { kubeletVersion } from "../version.js";
export { type CertificateOptions, clientCertificateOf, requestCertificate, servingCertificateOf } from "./request-certificate.js";

/** @deprecated Use {@link CertificateOptions}. */
export type CertificateWish = CertificateOptions;
