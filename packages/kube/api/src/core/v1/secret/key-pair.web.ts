export const keyPairWarnings = (): string[] => ["tls: the certificate and the private key are not checked in a browser"];
