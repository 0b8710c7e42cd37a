// Rotates a kubelet certificate before it expires.
//
// R1. The old one stays in use until the new one is written down: a kubelet that is killed at any time has a certificate that counts.
// Source: k8s.io/client-go util/certificate, certificate_manager.go.
import { type Clock, delay, type Logger, type Random } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import type { KeyedCertificate } from "@lenj/component-base/pki";
import { type CertificateOptions, requestCertificate } from "./request-certificate.js";

export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface RenewalPorts {
  /** "client", "serving". */
  readonly kind: string;
  readonly options: CertificateOptions;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Of the certificate in use; undefined: there is none, and nothing to do. */
  readonly validity: () => Validity | undefined;
  /** Stores the new certificate and switches to it. */
  readonly use: (identity: KeyedCertificate) => Promise<void>;
  readonly onFailure?: () => void;
}

const retryMs = 60_000;
/** Checks at least once a day, because the clock may be corrected and timers have a maximum delay. */
const checkIntervalMsMax = 24 * 3_600_000;

/** Between 70 and 90 % of its life, so that nodes that were made together do not come together. */
export function renewalTimeMs({ fromMs, untilMs }: Validity, share: number): number {
  return fromMs + (untilMs - fromMs) * (0.7 + 0.2 * share);
}

export async function renewCertificates(ports: RenewalPorts, signal: AbortSignal): Promise<void> {
  const { clock, random, logger } = ports;
  for (;;) {
    const validity = ports.validity();
    if (validity === undefined) {
      logger.warn("Certificates are not rotated: the kubeconfig has no client certificate for this node");
      return;
    }
    const dueMs = renewalTimeMs(validity, random.next());
    while (clock.wallMs() < dueMs) await delay(clock, Math.min(dueMs - clock.wallMs(), checkIntervalMsMax), signal);
    while (!(await renew(ports, validity, signal))) await delay(clock, retryMs, signal);
  }
}

/** Resolves with whether there is a new one. */
async function renew(
  { kind, options, client, clock, logger, use, onFailure }: RenewalPorts,
  old: Validity,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await use(await requestCertificate({ client, clock }, options, signal));
    logger.info(`Got a new ${kind} certificate`);
    return true;
  } catch (error) {
    signal.throwIfAborted();
    onFailure?.();
    const validUntil = new Date(old.untilMs).toISOString();
    logger.warn(`The ${kind} certificate could not be renewed, will retry`, { error: (error as Error).message, validUntil });
    return false;
  }
}
