import { formatFieldError } from "@lenj/apimachinery";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { validateProgress, validateRequest } from "./validation.js";

const pem = (label: string): string => btoa(`-----BEGIN ${label}-----\nMIIB\n-----END ${label}-----\n`);
const good: certificatesv1.CertificateSigningRequestSpec = {
  request: pem("CERTIFICATE REQUEST"),
  signerName: "example.com/signer",
  usages: ["client auth"],
};
const certificate = pem("CERTIFICATE");
const condition = (type: string, status = "True"): object => ({ type, status });

it.each<[string, object, string[]]>([
  ["a good one", {}, []],
  ["no PEM", { request: "" }, ['spec.request: Invalid value: "": PEM block type must be CERTIFICATE REQUEST']],
  ["no usage", { usages: [] }, ["spec.usages: Required value"]],
  ["a usage twice", { usages: ["any", "any"] }, ['spec.usages[1]: Duplicate value: "any"']],
  ["no signer", { signerName: "" }, ["spec.signerName: Required value"]],
  [
    "a signer without a domain",
    { signerName: "signer" },
    ["spec.signerName: Invalid value: \"signer\": must be a fully qualified domain and path of the form 'example.com/signer-name'"],
  ],
  [
    "a signer of a short domain",
    { signerName: "com/signer" },
    ['spec.signerName: Invalid value: "com": should be a domain with at least two segments separated by dots'],
  ],
  [
    "a short life",
    { expirationSeconds: 599 },
    ["spec.expirationSeconds: Invalid value: 599: may not specify a duration less than 600 seconds (10 minutes)"],
  ],
])("a request with %s", (_, change, messages) => {
  expect(validateRequest({ spec: { ...good, ...change } }).map(formatFieldError)).toEqual(messages);
});

it("knows the usages", () => {
  expect(validateRequest({ spec: { ...good, usages: ["fun" as "any"] } })).toHaveLength(1);
});

it.each<["approval" | "status", object, object, string[]]>([
  ["approval", {}, { conditions: [condition("Approved")] }, []],
  [
    "approval",
    {},
    { conditions: [condition("Approved"), condition("Denied")] },
    ['status.conditions: Invalid value: "Denied": Approved and Denied conditions are mutually exclusive'],
  ],
  [
    "approval",
    {},
    { conditions: [condition("Denied", "False")] },
    ['status.conditions[0].status: Unsupported value: "False": supported values: "True"'],
  ],
  [
    "approval",
    { conditions: [condition("Denied")] },
    {},
    ['status.conditions: Forbidden: updates may not remove a condition of type "Denied"'],
  ],
  ["status", {}, { certificate, conditions: [condition("Ready", "Unknown")] }, []],
  [
    "status",
    {},
    { conditions: [condition("Approved")] },
    ['status.conditions: Forbidden: updates may not add a condition of type "Approved"'],
  ],
  [
    "status",
    {},
    { certificate: btoa("x") },
    ['status.certificate: Invalid value: "<certificate data>": must contain at least one CERTIFICATE PEM block'],
  ],
  [
    "status",
    { certificate },
    { certificate: certificate + certificate },
    ["status.certificate: Forbidden: updates may not modify existing certificate content"],
  ],
])("%s: from %j to %j", (endpoint, before, after, messages) => {
  const spec = good;
  expect(validateProgress({ spec, status: after }, { spec, status: before }, endpoint).map(formatFieldError)).toEqual(messages);
});
