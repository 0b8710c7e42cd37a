// Warns who creates an object that is stored and acted on by nobody, so that nobody waits for it.
//
// A row goes away with the feature that makes it untrue. `--disable-admission-plugins=InertKinds` ends the warnings.
import type { networkingv1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import type { AdmissionPlugin } from "./ports.js";

/** Why nobody acts on an object; undefined: somebody does. */
const inertKinds: Readonly<Record<string, (object: KubeObject) => string | undefined>> = {
  "certificates.k8s.io/clustertrustbundles": () => "pods cannot mount this ClusterTrustBundle: the kubelet does not project it",
  "resource.k8s.io/devicetaintrules": () => "no controller acts on this DeviceTaintRule: set the taint in the device's ResourceSlice",
  "networking.k8s.io/ingresses": (object) => {
    const { metadata, spec } = object as networkingv1.Ingress;
    const className = spec?.ingressClassName ?? metadata?.annotations?.["kubernetes.io/ingress.class"];
    return className === undefined ? "no controller acts on this Ingress: it names no IngressClass, and none is the default" : undefined;
  },
};

export function warnOfInertKinds(): AdmissionPlugin {
  return {
    name: "InertKinds",
    handles: (operation) => operation === "CREATE",
    validate: ({ resource, subresource, user, object, addWarning }) => {
      const reasonOf = subresource === "" ? inertKinds[`${resource.group}/${resource.resource}`] : undefined;
      // Components read no warnings.
      if (reasonOf === undefined || object === undefined || user.username.startsWith("system:")) return;
      const reason = reasonOf(object);
      if (reason !== undefined) addWarning(reason);
    },
  };
}
