// What hosts of the lab send to each other, as nftables counts it on the bridge.

export interface HostFlow {
  readonly from: string;
  readonly to: string;
  readonly bytes: number;
}

interface Listing {
  readonly nftables: readonly {
    readonly set?: {
      readonly elem?: readonly {
        readonly elem?: { readonly val: { readonly concat?: readonly string[] }; readonly counter?: { readonly bytes: number } };
      }[];
    };
  }[];
}

/** From `nft -j list set`; `hosts`: by the interface that each hangs on. */
export function parseFlows(listing: string, hosts: ReadonlyMap<string, string>): HostFlow[] {
  const { nftables } = JSON.parse(listing) as Listing;
  return nftables
    .flatMap(({ set }) => set?.elem ?? [])
    .flatMap(({ elem }) => {
      const [from, to] = (elem?.val.concat ?? []).map((link) => hosts.get(link));
      return from === undefined || to === undefined ? [] : [{ from, to, bytes: elem?.counter?.bytes ?? 0 }];
    });
}
