// Names that belong to admission objects from the API server's own files. Source: pkg/apis/admissionregistration/validation/static_suffix.go.
import { invalid, type KubernetesObject, type ResourceStrategy } from "@lenj/apimachinery";
import { hasFeature } from "../../features.js";

const suffix = ".static.k8s.io";
const message = `names ending with "${suffix}" are reserved for static manifest-based configurations and cannot be managed via the API`;

const isReserved = ({ metadata }: KubernetesObject): boolean =>
  hasFeature("staticAdmissionNamesAreReserved") && metadata?.name?.endsWith(suffix) === true;
const warnings = (object: KubernetesObject): string[] => (isReserved(object) ? [`metadata.name: ${message}`] : []);

/** For a strategy without warnings of its own. */
export const reservingStaticNames = <T extends KubernetesObject>(strategy: ResourceStrategy<T>): ResourceStrategy<T> => ({
  ...strategy,
  validateCreate: (object, context) => [
    ...(strategy.validateCreate?.(object, context) ?? []),
    ...(isReserved(object) && hasFeature("ManifestBasedAdmissionControlConfig")
      ? [invalid("metadata.name", object.metadata?.name, message)]
      : []),
  ],
  warningsOnCreate: warnings,
  warningsOnUpdate: warnings,
});
