// The constraints of claims on the attributes of their devices, while a search adds and removes devices. Pure.
// Source: k8s.io/dynamic-resource-allocation structured/internal/incubating/constraint.go.
import { getOrInsert } from "@lenj/base";
import { type Emulation, hasChange } from "@lenj/component-base/emulation";
import type { resourcev1 } from "@lenj/proto/k8s";
import type { DeviceChoice } from "./inventory.js";

export class Constraints {
  /** By claim and position: the values that count, each under the device or request that has it. */
  readonly #values = new Map<resourcev1.ResourceClaim, Map<unknown, string>[]>();

  constructor(private readonly emulation: Emulation | undefined) {}

  /** Returns the function that takes the device out again, or undefined if a constraint refuses it. */
  add(claim: resourcev1.ResourceClaim, alternative: string, choice: DeviceChoice): (() => void) | undefined {
    const constraints = claim.spec?.devices?.constraints ?? [];
    const all = getOrInsert(this.#values, claim, () => constraints.map(() => new Map<unknown, string>()));
    const [request = ""] = alternative.split("/");
    const removals: (() => void)[] = [];
    const remove = (): void => {
      for (const removal of removals) removal();
    };
    for (const [position, { requests = [], matchAttribute, distinctAttribute }] of constraints.entries()) {
      if (requests.length > 0 && !requests.includes(alternative) && !requests.includes(request)) continue;
      const values = all[position] as Map<unknown, string>;
      const own = attributeOf(choice, matchAttribute ?? distinctAttribute ?? "");
      if (own === undefined || [...values.values()].some((other) => (other === own) !== (matchAttribute !== undefined)))
        return void remove();
      // Before that change, a request's latest device hides its earlier ones.
      const key = matchAttribute !== undefined || hasChange("everyDeviceIsDistinct", this.emulation) ? {} : request;
      values.set(key, own);
      removals.push(() => values.delete(key));
    }
    return remove;
  }
}

/** As text that tells kinds apart; an attribute without a domain belongs to the driver's. */
function attributeOf({ driver, device: { attributes = {} } }: DeviceChoice, name: string): string | undefined {
  const found = attributes[name] ?? (name.startsWith(`${driver}/`) ? attributes[name.slice(driver.length + 1)] : undefined);
  return found === undefined ? undefined : JSON.stringify(found);
}
