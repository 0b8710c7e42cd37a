// The server's certificates and CA bundles, which follow their files.
//
// Owns:  the timer that checks the files.
// C1. A change that cannot be used, such as a certificate without its key, leaves the previous state in force and is tried again.
import { X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { createTLSFilesCheck, readTLSFiles, type TLSMaterial } from "@lenj/component-base";
import { Authorities } from "../../auth/authentication/authorities.js";
import type { APIServerOptions } from "../../options.js";
import type { NamedCertificate, ServerTLS } from "../http/server.js";
import { checkEveryMs } from "./watched-file.js";

type TLSFiles = Parameters<typeof readTLSFiles>[0];

export class Certificates {
  readonly #checks: (() => void)[] = [];
  readonly #serving: () => NamedCertificate;
  readonly #named: readonly (() => NamedCertificate)[];
  readonly clientCA: () => Authorities | undefined;
  readonly frontProxyCA: () => Authorities | undefined;
  readonly kubeletClient: () => TLSMaterial;
  readonly proxyClient: () => TLSMaterial;
  #hasChanged = false;

  /** Throws Error that names a file which cannot be used. */
  constructor(private readonly options: APIServerOptions) {
    const serving = (certFile = "", keyFile = "", names?: string): (() => NamedCertificate) =>
      this.#follow({ certFile, keyFile }, ({ cert = "", key = "" }) => ({ cert, key, names: names?.split(",") ?? namesIn(cert) }));
    const authorities = (caFile: string): (() => Authorities | undefined) =>
      this.#follow({ caFile }, ({ ca }) => (ca === undefined ? undefined : new Authorities(ca)));
    const client = (files: TLSFiles): (() => TLSMaterial) => this.#follow(files, (material) => material);
    const { certDir } = options;
    this.#serving = serving(options.tlsCertFile || `${certDir}/apiserver.crt`, options.tlsPrivateKeyFile || `${certDir}/apiserver.key`);
    this.#named = options.tlsSniCertKey.map(({ certFile, keyFile, names }) => serving(certFile, keyFile, names));
    this.clientCA = authorities(options.clientCaFile);
    this.frontProxyCA = authorities(options.requestheaderClientCaFile);
    this.kubeletClient = client({
      certFile: options.kubeletClientCertificate,
      keyFile: options.kubeletClientKey,
      caFile: options.kubeletCertificateAuthority,
    });
    this.proxyClient = client({ certFile: options.proxyClientCertFile, keyFile: options.proxyClientKeyFile });
  }

  get tls(): ServerTLS {
    const { cert, key } = this.#serving();
    const isExplicit = (_: unknown, at: number): boolean => this.options.tlsSniCertKey[at]?.names !== undefined;
    const named = this.#named.map((current) => current());
    return {
      cert,
      key,
      named: [...named.filter(isExplicit), ...named.filter((each, at) => !isExplicit(each, at))],
      clientCA: this.clientCA()?.pem,
      frontProxyCA: this.frontProxyCA()?.pem,
      minVersion: this.options.tlsMinVersion === "VersionTLS13" ? "TLSv1.3" : "TLSv1.2",
      cipherSuites: this.options.tlsCipherSuites,
    };
  }

  /** Returns the function that stops watching. */
  watch(onChange: () => void): () => void {
    const timer = setInterval(() => {
      this.#hasChanged = false;
      for (const check of this.#checks) check();
      if (this.#hasChanged) onChange();
    }, checkEveryMs).unref();
    return () => clearInterval(timer);
  }

  #follow<T>(files: TLSFiles, parse: (material: TLSMaterial) => T): () => T {
    let current: T;
    const accept = (material: TLSMaterial): void => {
      if (material.cert !== undefined) createSecureContext(material); // C1
      current = parse(material);
      this.#hasChanged = true;
    };
    this.#checks.push(createTLSFilesCheck(files, accept));
    try {
      accept(readTLSFiles(files));
    } catch (cause) {
      throw new Error(`Cannot use ${Object.values(files).filter(Boolean).join(" and ")}: ${(cause as Error).message}`, { cause });
    }
    return () => current;
  }
}

function namesIn(pem: string): string[] {
  const { subject = "", subjectAltName = "" } = new X509Certificate(pem);
  return [...`${subject}\n${subjectAltName}`.matchAll(/(?:^CN=|DNS:)([^,\s]+)/gm)].map(([, name = ""]) => name);
}
