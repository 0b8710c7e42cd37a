// Finds the settings of `--runtime-config` that Lenj cannot honour. Pure.
import type { ResourceDeclaration } from "@lenj/apimachinery";
import { isOptionalResource } from "@lenj/client/optional-resources";
import type { Emulation } from "@lenj/component-base/emulation";
import { keysOf, normalKey, type RuntimeConfig, servedResources } from "./served-api.js";

const keyPattern = /^(api\/(all|ga|beta|alpha)|([a-z0-9.-]+\/)?v\d+((alpha|beta)\d+)?(\/[a-z0-9]+)?)$/;

/** One line for each refused key, with the reason. */
export function runtimeConfigProblems(all: readonly ResourceDeclaration[], emulation: Emulation, config: RuntimeConfig): string[] {
  const turnedOn = Object.fromEntries(Object.entries(config).filter(([, value]) => value));
  const available = servedResources(all, emulation, turnedOn);
  const served = new Set(servedResources(all, emulation, config).map((declaration) => keysOf(declaration)[0]));
  const refusalOf = (key: string, value: boolean): string | undefined => {
    if (!keyPattern.test(key)) return "the key must be GROUP/VERSION, GROUP/VERSION/RESOURCE, api/all, api/ga, api/beta or api/alpha";
    const named = available.filter((declaration) => keysOf(declaration).includes(key));
    if (value && key.startsWith("api/") && key !== "api/ga")
      return "Lenj lacks most of upstream's alpha and beta APIs, so name each version";
    if (value && named.length === 0) return `Lenj does not serve this API in Kubernetes ${emulation.release} with these feature gates`;
    if (value) {
      const orphan = named.find((one) => config[keysOf(one)[0] ?? ""] !== false && !served.has(keysOf(one)[0]) && one.storage?.conversion);
      return orphan && `Lenj needs the version ${orphan.storage?.gvk.version} beside it`;
    }
    const needed = named.find((one) => !served.has(keysOf(one)[0]) && !isOptionalResource({ ...one.gvk, resource: one.plural }));
    return needed && `Lenj's components need ${keysOf(needed)[0]}`;
  };
  return Object.entries(config).flatMap(([key, value]) => {
    const reason = refusalOf(normalKey(key), value);
    return reason === undefined ? [] : [`runtime-config ${key}=${value} is not supported: ${reason}`];
  });
}
