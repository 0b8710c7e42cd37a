// How long a pod waits for what has to be made for it, from the configuration file.
import { parseDuration } from "@lenj/component-base";
import { fieldsOf } from "../config/configuration-fields.js";
import type { Plugin } from "../core/framework.js";
import { createDynamicResources } from "./dynamic-resources/dynamic-resources.js";
import { volumeBinding } from "./volumes/volume-binding.js";

/** From VolumeBindingArgs. */
export function parseVolumeBinding(args: unknown, path: string): Plugin {
  const { bindTimeoutSeconds: seconds = 600 } = fieldsOf(args, path, ["apiVersion", "kind", "bindTimeoutSeconds"]);
  if (typeof seconds !== "number" || !(seconds >= 0)) throw new Error(`${path}.bindTimeoutSeconds: should not be a negative value`);
  return {
    ...(volumeBinding as Plugin),
    prepare: (...placement) => {
      const preparation = volumeBinding.prepare?.(...placement);
      return preparation && { ...preparation, waitMaxMs: seconds * 1_000 };
    },
  };
}

/** From DynamicResourcesArgs. */
export function parseDynamicResources(args: unknown, path: string): Plugin {
  const { bindingTimeout = "600s", filterTimeout = "10s" } = fieldsOf(args, path, [
    "apiVersion",
    "kind",
    "filterTimeout",
    "bindingTimeout",
  ]);
  const [bindingMs, filterMs] = [parseDuration(String(bindingTimeout)), parseDuration(String(filterTimeout))];
  if (!(bindingMs >= 1_000)) throw new Error(`${path}.bindingTimeout: must be at least 1 second`);
  if (!(filterMs >= 0)) throw new Error(`${path}.filterTimeout: must be zero or positive`);
  return createDynamicResources({ bindingMs, filterMs }) as Plugin;
}
