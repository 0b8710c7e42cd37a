import {
  age,
  column,
  coreUnknownFieldLabel,
  defineResource,
  defineTable,
  formatHumanDuration,
  formatTime,
  name,
  nameIsPathSegment,
  objectSubresource,
  type RequestContext,
  withStatus,
} from "@lenj/apimachinery";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { validateProgress, validateRequest } from "./validation.js";

type CSR = certificatesv1.CertificateSigningRequest;

const gvk = { group: "certificates.k8s.io", version: "v1", kind: "CertificateSigningRequest" } as const;

export const certificateSigningRequest = defineResource<CSR>({
  gvk,
  plural: "certificatesigningrequests",
  scope: "Cluster",
  validateName: nameIsPathSegment,
  storageVersionHash: "95fRKMXA+00=",
  shortNames: ["csr"],
  strategy: withStatus({
    resetFields: [["spec"], ["status"]],
    // Who asks is what the server saw, not what the object says.
    prepareForCreate(object, { user }) {
      if (object.spec === undefined) return;
      object.spec.username = user.name;
      object.spec.uid = user.uid || undefined;
      object.spec.groups = [...user.groups];
      object.spec.extra = Object.fromEntries(Object.entries(user.extra).map(([key, values]) => [key, [...values]]));
    },
    prepareForUpdate: (object, old) => void (old.spec && (object.spec = old.spec)),
    validateCreate: validateRequest,
  }),
  subresources: [
    objectSubresource("approval", gvk, {
      resetFields: [["spec"], ["status", "certificate"]],
      prepareForUpdate(object, old, context) {
        if (old.spec !== undefined) object.spec = old.spec;
        object.status = { ...old.status, conditions: object.status?.conditions };
        dateConditions(object, old, context);
      },
      validateUpdate: (object, old) => validateProgress(object, old, "approval"),
    }),
    objectSubresource("status", gvk, {
      keepsGeneration: true,
      resetFields: [["spec"], ["status", "conditions"]],
      prepareForUpdate(object, old, context) {
        if (old.spec !== undefined) object.spec = old.spec;
        for (const verdict of ["Approved", "Denied"]) keepConditions(object, old, verdict);
        dateConditions(object, old, context);
      },
      validateUpdate: (object, old) => validateProgress(object, old, "status"),
    }),
  ],
  selectableFields: [{ label: "spec.signerName", value: ({ spec }) => spec?.signerName ?? "" }],
  unknownFieldLabel: coreUnknownFieldLabel,
  table: defineTable<CSR>([
    name,
    age,
    [column("SignerName"), ({ spec }) => spec?.signerName || "<none>"],
    [column("Requestor"), ({ spec }) => spec?.username ?? ""],
    [
      column("RequestedDuration"),
      ({ spec }) => (spec?.expirationSeconds === undefined ? "<none>" : formatHumanDuration(spec.expirationSeconds * 1000)),
    ],
    [column("Condition"), formatCondition],
  ]),
});

/** Only where their number is the same: a condition that was added or taken away is an error, and shall stay visible as one. */
function keepConditions(object: CSR, old: CSR, verdict: string): void {
  const kept = (old.status?.conditions ?? []).filter(({ type }) => type === verdict);
  const conditions = object.status?.conditions ?? [];
  if (conditions.filter(({ type }) => type === verdict).length !== kept.length) return;
  if (object.status?.conditions)
    object.status.conditions = conditions.map((each) => (each.type === verdict ? (kept.shift() ?? each) : each));
}

function dateConditions(object: CSR, old: CSR, { clock }: RequestContext): void {
  const now = formatTime(clock.wallMs());
  for (const condition of object.status?.conditions ?? []) {
    const same = old.status?.conditions?.find(({ type, status }) => type === condition.type && status === condition.status);
    condition.lastUpdateTime ??= now;
    condition.lastTransitionTime ??= same?.lastTransitionTime ?? now;
  }
}

function formatCondition({ status }: CSR): string {
  const has = (wanted: string): boolean => status?.conditions?.some(({ type }) => type === wanted) === true;
  const verdict = has("Denied") ? "Denied" : has("Approved") ? "Approved" : "Pending";
  return `${verdict}${has("Failed") ? ",Failed" : ""}${(status?.certificate ?? "") === "" ? "" : ",Issued"}`;
}
