// The order of the ports in Endpoints and EndpointSlices. Upstream sorts them by a hash of their Go representation, so a client that
// relies on the Service's order fails there. Pure.
// Source: pkg/api/v1/endpoints SortSubsets, staging/endpointslice/util NewPortMapKey.
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";

const FNV_OFFSET = 0x6c62272e07bb014262b821756295c58dn;
const FNV_PRIME = 0x0000000001000000000000000000013bn;

/** FNV-1a with 128 bits, of ASCII text. */
function hashOf(text: string): bigint {
  let hash = FNV_OFFSET;
  for (const character of text) hash = BigInt.asUintN(128, (hash ^ BigInt(character.charCodeAt(0))) * FNV_PRIME);
  return hash;
}

function sortByHash<T>(ports: readonly T[], fieldsOf: (port: T) => string): T[] {
  if (ports.length < 2) return [...ports];
  return ports
    .map((port) => ({ port, hash: hashOf(`(v1.EndpointPort){${fieldsOf(port)}}`) }))
    .sort((a, b) => (a.hash < b.hash ? -1 : 1))
    .map(({ port }) => port);
}

export const sortEndpointsPorts = (ports: readonly corev1.EndpointPort[]): corev1.EndpointPort[] =>
  sortByHash(
    ports,
    ({ name = "", port, protocol = "TCP", appProtocol = "<nil>" }) =>
      `Name:(string)${name} Port:(int32)${port} Protocol:(v1.Protocol)${protocol} AppProtocol:(*string)${appProtocol}`,
  );

export const sortSlicePorts = (ports: readonly discoveryv1.EndpointPort[]): discoveryv1.EndpointPort[] =>
  sortByHash(
    ports,
    ({ name = "", port, protocol = "TCP", appProtocol = "<nil>" }) =>
      `Name:(*string)${name} Protocol:(*v1.Protocol)${protocol} Port:(*int32)${port} AppProtocol:(*string)${appProtocol}`,
  );
