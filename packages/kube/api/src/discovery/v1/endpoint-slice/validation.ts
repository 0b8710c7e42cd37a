// Addresses, ports and hints of an endpoint slice. Source: pkg/apis/discovery/validation.
import {
  duplicate,
  type FieldError,
  FieldPath,
  invalid,
  isDNS1123Label,
  isDNS1123Subdomain,
  isLabelValue,
  isQualifiedName,
  required,
  semanticEqual,
  tooMany,
  validateImmutable,
} from "@lenj/apimachinery";
import type { discoveryv1 } from "@lenj/proto/k8s";
import { checkEndpointIP, checkIP, familyOf, nameIsIP } from "../../../validation/addresses.js";
import { checkEach, checkOneOf, checkOptionalOneOf, checkOptionalRule, checkRule } from "../../../validation/checks.js";

type Slice = discoveryv1.EndpointSlice;

const most = { endpoints: 1_000, addresses: 100, ports: 20_000, hints: 8 };

export function validateSlice(slice: Slice, before?: Slice): FieldError[] {
  const { addressType, endpoints = [], ports = [] } = slice;
  const path = FieldPath.of("endpoints");
  return [
    ...checkOneOf(addressType, FieldPath.of("addressType"), ["FQDN", "IPv4", "IPv6"]),
    ...validatePorts(ports, FieldPath.of("ports")),
    ...(endpoints.length > most.endpoints
      ? [tooMany(path, endpoints.length, most.endpoints)]
      : // What was accepted once may stay.
        before !== undefined && semanticEqual(before.endpoints, slice.endpoints)
        ? []
        : checkEach(endpoints, path, (endpoint, at) => validateEndpoint(endpoint, addressType ?? "", at))),
    ...(before === undefined ? [] : validateImmutable(addressType, before.addressType, FieldPath.of("addressType"))),
  ];
}

function validateEndpoint(endpoint: discoveryv1.Endpoint, addressType: string, path: FieldPath): FieldError[] {
  const { addresses = [], nodeName, hostname, hints } = endpoint;
  const at = path.child("addresses");
  return [
    ...(addresses.length === 0 ? [required(at, "must contain at least 1 address")] : []),
    ...(addresses.length > most.addresses ? [tooMany(at, addresses.length, most.addresses)] : []),
    ...checkEach(addresses, at, (address, place) => validateAddress(address, addressType, at, place)),
    ...(nodeName === undefined ? [] : checkRule(nodeName, path.child("nodeName"), isDNS1123Subdomain)),
    ...(hostname === undefined ? [] : checkRule(hostname, path.child("hostname"), isDNS1123Label)),
    ...validateHints(hints?.forZones, path.child("hints", "forZones"), isLabelValue),
    ...validateHints(hints?.forNodes, path.child("hints", "forNodes"), isDNS1123Subdomain),
  ];
}

function validateAddress(address: string, addressType: string, list: FieldPath, path: FieldPath): FieldError[] {
  if (addressType === "FQDN") return validateDomain(address, path);
  if (addressType !== "IPv4" && addressType !== "IPv6") return [];
  const errors = addressType === "IPv6" ? checkRule(address, path, nameIsIP) : checkIP(address, path);
  if (errors.length > 0) return errors;
  const family = familyOf(address);
  return [
    ...(family === addressType ? [] : [invalid(list, address, `must be an ${addressType} address`)]),
    ...checkEndpointIP(address, path),
  ];
}

function validateDomain(name: string, path: FieldPath): FieldError[] {
  if (name === "") return [required(path)];
  const domain = name.replace(/\.$/, "");
  const errors = checkRule(domain, path, isDNS1123Subdomain);
  if (errors.length > 0) return errors;
  if (!domain.includes(".")) return [invalid(path, domain, "should be a domain with at least two segments separated by dots")];
  const long = domain.split(".").find((label) => isDNS1123Label(label).length > 0);
  return checkOptionalRule(long, path, isDNS1123Label);
}

function validateHints(
  hints: readonly { readonly name?: string }[] | undefined,
  path: FieldPath,
  rule: (name: string) => string[],
): FieldError[] {
  const names = (hints ?? []).map(({ name = "" }) => name);
  if (names.length > most.hints) return [tooMany(path, names.length, most.hints)];
  return checkEach(names, path, (name, at, position) => [
    ...(names.indexOf(name) < position ? [duplicate(at.child("name"), name)] : []),
    ...checkRule(name, at.child("name"), rule),
  ]);
}

function validatePorts(ports: readonly discoveryv1.EndpointPort[], path: FieldPath): FieldError[] {
  if (ports.length > most.ports) return [tooMany(path, ports.length, most.ports)];
  const names = new Set<string>();
  return checkEach(ports, path, ({ name = "", protocol, appProtocol }, at) => {
    const isTaken = names.has(name);
    names.add(name);
    return [
      ...checkOptionalRule(name, at.child("name"), isDNS1123Label),
      ...(isTaken ? [duplicate(at.child("name"), name)] : []),
      ...(protocol === undefined ? [required(at.child("protocol"))] : []),
      ...checkOptionalOneOf(protocol, at.child("protocol"), ["SCTP", "TCP", "UDP"]),
      ...(appProtocol === undefined ? [] : checkRule(appProtocol, at.child("appProtocol"), isQualifiedName)),
    ];
  });
}
