import { unavailableInBrowser } from "@lenj/base";

export const readSigningAuthority = (): never => unavailableInBrowser("read the signing CA");
export const certificateExpiryMs = (): never => unavailableInBrowser("parse a certificate");

export class LegacyTokenSigner {
  sign(): never {
    return unavailableInBrowser("sign a service account token");
  }
}
