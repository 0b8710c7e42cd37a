// The order of subsets, and of the ports in Endpoints and EndpointSlices. Upstream sorts them by a hash of their Go representation, so a client that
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

function sortByHash<T>(items: readonly T[], type: string, fieldsOf: (item: T) => string): T[] {
  if (items.length < 2) return [...items];
  return items
    .map((item) => ({ item, hash: hashOf(`(v1.${type}){${fieldsOf(item)}}`) }))
    .sort((a, b) => (a.hash < b.hash ? -1 : 1))
    .map(({ item }) => item);
}

const portFields = ({ name = "", port, protocol = "TCP", appProtocol = "<nil>" }: corev1.EndpointPort): string =>
  `Name:(string)${name} Port:(int32)${port} Protocol:(v1.Protocol)${protocol} AppProtocol:(*string)${appProtocol}`;

function addressFields({ ip, hostname = "", nodeName = "<nil>", targetRef }: corev1.EndpointAddress): string {
  const { kind = "", namespace = "", name = "", uid = "" } = targetRef ?? {};
  const target = `{Kind:(string)${kind} Namespace:(string)${namespace} Name:(string)${name} UID:(types.UID)${uid} APIVersion:(string) ResourceVersion:(string) FieldPath:(string)}`;
  return `IP:(string)${ip} Hostname:(string)${hostname} NodeName:(*string)${nodeName} TargetRef:(*v1.ObjectReference)${targetRef ? target : "<nil>"}`;
}

const listOf = <T>(type: string, items: readonly T[] | undefined, fieldsOf: (item: T) => string): string =>
  `([]v1.${type})${items === undefined ? "<nil>" : `[${items.map((item) => `{${fieldsOf(item)}}`).join(" ")}]`}`;

export const sortSubsets = (subsets: readonly corev1.EndpointSubset[]): corev1.EndpointSubset[] =>
  sortByHash(subsets, "EndpointSubset", ({ addresses, notReadyAddresses, ports }) => {
    const [ready, notReady] = [addresses, notReadyAddresses].map((list) => listOf("EndpointAddress", list, addressFields));
    return `Addresses:${ready} NotReadyAddresses:${notReady} Ports:${listOf("EndpointPort", ports, portFields)}`;
  });

export const sortEndpointsPorts = (ports: readonly corev1.EndpointPort[]): corev1.EndpointPort[] =>
  sortByHash(ports, "EndpointPort", portFields);

export const sortSlicePorts = (ports: readonly discoveryv1.EndpointPort[]): discoveryv1.EndpointPort[] =>
  sortByHash(
    ports,
    "EndpointPort",
    ({ name = "", port, protocol = "TCP", appProtocol = "<nil>" }) =>
      `Name:(*string)${name} Protocol:(*v1.Protocol)${protocol} Port:(*int32)${port} AppProtocol:(*string)${appProtocol}`,
  );
