export { kubeletVersion } from "../version.js";
export { type CertificateOptions, clientCertificateOf, requestCertificate, servingCertificateOf } from "./request-certificate.js";
