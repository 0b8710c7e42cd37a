// X.509 needs node:crypto. These are the functions of pki.ts that portable code loads.
import { unavailableInBrowser } from "@lenj/base";

export const readSigningRequest = async (): Promise<never> => unavailableInBrowser("parse a certificate request");
export const parseSigningRequest = readSigningRequest;
export const signCertificateRequest = async (): Promise<never> => unavailableInBrowser("sign a certificate");
