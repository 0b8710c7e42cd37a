// The records that answers are made of.

/** Seconds that resolvers may keep an answer, as in kubeadm's Corefile. */
export const ttlSeconds = 30;

export type RecordData =
  | { readonly type: "A" | "AAAA" | "CNAME" | "NS" | "PTR"; readonly data: string }
  | {
      readonly type: "SRV";
      readonly data: { readonly priority: number; readonly weight: number; readonly port: number; readonly target: string };
    }
  | { readonly type: "TXT"; readonly data: string }
  | { readonly type: "SOA"; readonly data: SOA };

export interface SOA {
  readonly mname: string;
  readonly rname: string;
  readonly serial: number;
  readonly refresh: number;
  readonly retry: number;
  readonly expire: number;
  readonly minimum: number;
}

export type DNSRecord = RecordData & { readonly name: string; readonly ttl: number };
