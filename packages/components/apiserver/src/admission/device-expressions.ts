// Refuses claims and classes of devices whose expressions do not compile, when they are written: later, they would keep pods from nodes.
// Source: pkg/apis/resource/validation validateCELSelector.
import { deviceRequestsOf } from "@lenj/api";
import { type FieldError, FieldPath, forbidden, invalid, semanticEqual, tooLong } from "@lenj/apimachinery";
import { createDeviceEnvironment, formatType } from "@lenj/apimachinery/cel";
import { utf8Length } from "@lenj/base/bytes";
import type { resourcev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import { compileExpression } from "./expressions/conditions.js";

const bytesMax = 10 * 1024;
const costMax = 1_000_000;
const environment = createDeviceEnvironment();

/** `old`: what is stored may go on. */
export function mistakesOfSelectors(resource: string, object: KubeObject, old: KubeObject | undefined): FieldError[] {
  const path = FieldPath.of("spec");
  if (resource === "deviceclasses") {
    const [now, before] = [object, old].map((each) => (each as resourcev1.DeviceClass | undefined)?.spec?.selectors);
    return old !== undefined && semanticEqual(now, before) ? [] : mistakesIn(now, path.child("selectors"));
  }
  if (old !== undefined) return [];
  if (resource === "resourceclaims") return mistakesOfClaim((object as resourcev1.ResourceClaim).spec, path);
  if (resource !== "resourceclaimtemplates") return [];
  return mistakesOfClaim((object as resourcev1.ResourceClaimTemplate).spec?.spec, path.child("spec"));
}

function mistakesOfClaim(spec: resourcev1.ResourceClaimSpec | undefined, path: FieldPath): FieldError[] {
  return deviceRequestsOf(spec).flatMap(({ exactly, firstAvailable = [] }, position) => {
    // The kind's own validation refuses a request with both, and looks into neither.
    if (exactly !== undefined && firstAvailable.length > 0) return [];
    const at = path.child("devices", "requests").index(position);
    return [
      ...mistakesIn(exactly?.selectors, at.child("exactly", "selectors")),
      ...firstAvailable.flatMap(({ selectors }, i) => mistakesIn(selectors, at.child("firstAvailable").index(i).child("selectors"))),
    ];
  });
}

function mistakesIn(selectors: readonly resourcev1.DeviceSelector[] = [], path: FieldPath): FieldError[] {
  return selectors.flatMap(({ cel }, position) => {
    if (cel === undefined) return []; // The kind's own validation asks for it.
    const at = path.index(position).child("cel", "expression");
    const expression = cel.expression ?? "";
    if (utf8Length(expression) > bytesMax) return [tooLong(at, bytesMax)];
    const { program, error = "" } = compileExpression(expression, environment);
    if (program === undefined) return [invalid(at, expression, error)];
    if (program.cost.max > costMax) return [forbidden(at, "too complex, exceeds cost limit")];
    if (program.type.kind === "bool" || program.type.kind === "dyn") return [];
    return [invalid(at, expression, `must evaluate to bool or the unknown type, not ${formatType(program.type)}`)];
  });
}
