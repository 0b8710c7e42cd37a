// Source: kubernetes pkg/apis/networking/validation (NetworkPolicy).

import {
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isPortName,
  isPortNumber,
  required,
  validateLabelSelector,
} from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { addressWarnings, checkCIDR, isStrictSubset, standardCIDR } from "../../../validation/addresses.js";
import { checkEach, checkOptionalOneOf, checkPort } from "../../../validation/checks.js";
import { warnEach } from "../../../validation/warnings.js";

const policyTypes = ["Ingress", "Egress"];
const protocols = ["TCP", "UDP", "SCTP"];

export function validateNetworkPolicy({ spec = {} }: networkingv1.NetworkPolicy): FieldError[] {
  const path = FieldPath.of("spec");
  const types = spec.policyTypes ?? [];
  return [
    ...validateLabelSelector(spec.podSelector, path.child("podSelector")),
    ...checkEach(spec.ingress, path.child("ingress"), (rule, at) => [
      ...checkEach(rule.ports, at.child("ports"), validatePort),
      ...checkEach(rule.from, at.child("from"), validatePeer),
    ]),
    ...checkEach(spec.egress, path.child("egress"), (rule, at) => [
      ...checkEach(rule.ports, at.child("ports"), validatePort),
      ...checkEach(rule.to, at.child("to"), validatePeer),
    ]),
    ...(types.length > policyTypes.length
      ? [invalid(path.child("policyTypes"), types, "may not specify more than two policyTypes")]
      : checkEach(types, path.child("policyTypes"), (type, at) => checkOptionalOneOf(type, at, policyTypes))),
  ];
}

function validatePort({ protocol, port, endPort }: networkingv1.NetworkPolicyPort, path: FieldPath): FieldError[] {
  const errors = checkOptionalOneOf(protocol, path.child("protocol"), protocols);
  if (port !== undefined) errors.push(...checkPort(port, path.child("port"), { number: isPortNumber, name: isPortName }));
  if (endPort === undefined) return errors;
  const end = path.child("endPort");
  if (port === undefined) return [...errors, invalid(end, endPort, "may not be specified when `port` is not specified")];
  if (typeof port === "string") return [...errors, invalid(end, endPort, "may not be specified when `port` is non-numeric")];
  if (endPort < port) errors.push(invalid(end, port, "must be greater than or equal to `port`"));
  return [...errors, ...isPortNumber(endPort).map((message) => invalid(end, endPort, message))];
}

function validatePeer({ podSelector, namespaceSelector, ipBlock }: networkingv1.NetworkPolicyPeer, path: FieldPath): FieldError[] {
  const selectors = [podSelector, namespaceSelector].filter((selector) => selector !== undefined).length;
  const errors = [
    ...(podSelector === undefined ? [] : validateLabelSelector(podSelector, path.child("podSelector"))),
    ...(namespaceSelector === undefined ? [] : validateLabelSelector(namespaceSelector, path.child("namespaceSelector"))),
    ...(ipBlock === undefined ? [] : validateIPBlock(ipBlock, path.child("ipBlock"))),
  ];
  if (selectors === 0 && ipBlock === undefined) errors.push(required(path, "must specify a peer"));
  if (selectors > 0 && ipBlock !== undefined) errors.push(forbidden(path, "may not specify both ipBlock and another peer"));
  return errors;
}

function validateIPBlock({ cidr = "", except }: networkingv1.IPBlock, path: FieldPath): FieldError[] {
  if (cidr === "") return [required(path.child("cidr"))];
  return [
    ...checkCIDR(cidr, path.child("cidr")),
    ...checkEach(standardCIDR(cidr) === undefined ? [] : except, path.child("except"), (range, at) => [
      ...checkCIDR(range, at),
      ...(isStrictSubset(range, cidr) === false ? [invalid(at, range, "must be a strict subset of `cidr`")] : []),
    ]),
  ];
}

export function policyWarnings({ spec }: networkingv1.NetworkPolicy): string[] {
  const ofPeer = ({ ipBlock }: networkingv1.NetworkPolicyPeer, path: FieldPath): string[] => [
    ...addressWarnings(ipBlock?.cidr, path.child("ipBlock", "cidr")),
    ...warnEach(ipBlock?.except, path.child("ipBlock", "except"), addressWarnings),
  ];
  return [
    ...warnEach(spec?.ingress, FieldPath.of("spec", "ingress"), ({ from }, at) => warnEach(from, at.child("from"), ofPeer)),
    ...warnEach(spec?.egress, FieldPath.of("spec", "egress"), ({ to }, at) => warnEach(to, at.child("to"), ofPeer)),
  ];
}
