// Who may have devices for administration, and who may say which devices a claim got.
//
// D1. Access to devices that others use is asked for and given in namespaces alone that an administrator has marked for it.
// D2. The right to write a claim's status is not enough: allocation and reservation are the scheduler's, each device's status its driver's.
// Source: pkg/registry/resource/utils.go; upstream checks in the storage of claims and templates.

import { deviceRequestsOf } from "@lenj/api";
import { type FieldError, FieldPath, forbidden, internal, semanticEqual } from "@lenj/apimachinery";
import { isGateOn } from "@lenj/component-base/emulation";
import type { resourcev1 } from "@lenj/proto/k8s";
import type { AuthorizerAttributes, KubeObject } from "../auth/ports.js";
import { forbidden as refusal } from "../request/forbidden.js";
import { mistakesOfSelectors } from "./device-expressions.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin } from "./ports.js";

type Claim = KubeObject & resourcev1.ResourceClaim;
type Status = resourcev1.ResourceClaimStatus;

const group = "resource.k8s.io";
const label = "resource.kubernetes.io/admin-access";
const nodeNameKey = "authentication.kubernetes.io/node-name";

export function deviceClaims({ reader, authorizer, emulation }: AdmissionDependencies): AdmissionPlugin {
  const isGranular = emulation === undefined || isGateOn("DRAResourceClaimGranularStatusAuthorization", emulation);
  const checkNamespace = async (write: AdmissionAttributes, path: FieldPath): Promise<FieldError[]> => {
    const namespaces = { group: "", resource: "namespaces" };
    const namespace =
      reader.get(namespaces, undefined, write.namespace) ?? (await reader.getFresh(namespaces, undefined, write.namespace, write.signal));
    if (namespace === undefined)
      return [
        internal(path, `could not retrieve namespace to verify admin access: namespaces ${JSON.stringify(write.namespace)} not found`),
      ];
    if (namespace.metadata?.labels?.[label] === "true") return [];
    return [forbidden(path, `admin access to devices requires the \`${label}: true\` label on the containing namespace`)];
  };

  /** The refusal, or undefined where one of the verbs is allowed. */
  const whyNot = async (
    write: AdmissionAttributes,
    verbs: readonly string[],
    about: Pick<AuthorizerAttributes, "subresource" | "namespace" | "name">,
  ): Promise<string | undefined> => {
    let first: string | undefined;
    for (const verb of verbs) {
      const { resource, version } = write.resource;
      const question = {
        user: write.user,
        verb,
        isResourceRequest: true,
        apiGroup: group,
        apiVersion: version,
        resource,
        path: "",
        ...about,
      };
      const answer = await authorizer?.authorize(question, write.signal);
      if (answer?.decision === "allow") return undefined;
      first ??= refusal(question, [answer?.problem, answer?.reason].filter(Boolean).join(": ")).message;
    }
    return first;
  };

  const checkStatus = async (write: AdmissionAttributes): Promise<FieldError[]> => {
    const [status, old] = [(write.object as Claim).status ?? {}, (write.oldObject as Claim).status ?? {}];
    const path = FieldPath.of("status");
    const errors: FieldError[] = [];
    const given = adminResult(status);
    if (given >= 0 && adminResult(old) < 0)
      errors.push(
        ...(await checkNamespace(write, path.child("allocation", "devices", "results").index(given).child("adminAccess"))), // D1
      );
    if (!isGranular) return errors;
    const verb = write.verbOfRequest ?? "update";
    if (!semanticEqual(status.allocation, old.allocation) || !semanticEqual(status.reservedFor, old.reservedFor)) {
      const why = await whyNot(write, [verb], { subresource: "binding", namespace: "", name: "" });
      const needed = `resource="resourceclaims/binding", verb="${verb}"`;
      if (why !== undefined)
        errors.push(
          forbidden(path.child("allocation"), `changing status.allocation or status.reservedFor requires ${needed} permission: ${why}`),
        );
    }
    if (status.allocation === undefined) return errors;
    const verbs = [...(isOnNodeOf(write, status) ? [`associated-node:${verb}`] : []), `arbitrary-node:${verb}`];
    for (const driver of changedDrivers(status, old)) {
      const why = await whyNot(write, verbs, { subresource: "driver", namespace: write.namespace, name: driver });
      const needed = `resource="resourceclaims/driver", verb="[${verbs.join(" ")}]"`;
      if (why !== undefined) errors.push(forbidden(path.child("devices"), `changing status.devices requires ${needed} permission: ${why}`));
    }
    return errors;
  };

  const check = async (write: AdmissionAttributes, object: KubeObject): Promise<FieldError[]> => {
    const { resource } = write.resource;
    if (write.subresource !== "") return resource === "resourceclaims" && write.subresource === "status" ? checkStatus(write) : []; // D2
    const asked =
      write.operation === "CREATE" ? requestsOf(resource, object).findIndex(({ exactly }) => exactly?.adminAccess === true) : -1;
    const path = FieldPath.of("spec", "devices", "requests");
    const errors = asked < 0 ? [] : await checkNamespace(write, path.index(asked).child("adminAccess")); // D1
    return [...errors, ...mistakesOfSelectors(resource, object, write.oldObject)];
  };

  return {
    name: "DeviceClaims",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    check: (write) => (write.resource.group === group && write.object !== undefined ? check(write, write.object) : undefined),
  };
}

function requestsOf(resource: string, object: KubeObject): readonly resourcev1.DeviceRequest[] {
  if (resource === "resourceclaims") return deviceRequestsOf((object as Claim).spec);
  if (resource === "resourceclaimtemplates") return deviceRequestsOf((object as resourcev1.ResourceClaimTemplate).spec?.spec);
  return [];
}

function adminResult({ allocation }: Status): number {
  return (allocation?.devices?.results ?? []).findIndex(({ adminAccess }) => adminAccess === true);
}

/** Drivers of devices whose status was added, changed or taken away, in order of their names. */
function changedDrivers(status: Status, old: Status): string[] {
  const keyed = ({ devices = [] }: Status): Map<string, resourcev1.AllocatedDeviceStatus> =>
    new Map(devices.map((device) => [[device.driver, device.pool, device.device, device.shareID].join("/"), device]));
  const [now, before] = [keyed(status), keyed(old)];
  const changed = [...new Map([...before, ...now])].filter(([key]) => !semanticEqual(now.get(key), before.get(key)));
  return [...new Set(changed.map(([, { driver }]) => driver ?? ""))].sort();
}

/** A service account on the one node that the devices are at. */
function isOnNodeOf({ user }: AdmissionAttributes, { allocation }: Status): boolean {
  const [term, ...terms] = allocation?.nodeSelector?.nodeSelectorTerms ?? [];
  const [field, ...fields] = term?.matchFields ?? [];
  if (terms.length > 0 || fields.length > 0 || (term?.matchExpressions ?? []).length > 0) return false;
  const isOneNode = field?.key === "metadata.name" && field.operator === "In" && field.values?.length === 1;
  const names = user.extra?.[nodeNameKey] ?? [];
  return isOneNode && /^system:serviceaccount:[^:]+:[^:]+$/.test(user.username) && names.length === 1 && names[0] === field.values?.[0];
}
