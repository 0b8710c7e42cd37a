// Which Ingresses the proxy serves. Pure.
import type { networkingv1 } from "@lenj/proto/k8s";
import type { Problem } from "../objects.js";

/** The controller that our IngressClasses name. */
export const ingressController = "lenj.dev/ingress";

/** Whose defaults apply to an Ingress. */
export type Flavor = "lenj" | "nginx" | "traefik";

const classAnnotation = "kubernetes.io/ingress.class";
const defaultAnnotation = "ingressclass.kubernetes.io/is-default-class";

/** Classes that the proxy serves until their own controller is installed. It creates no IngressClass for them: their charts do. */
const standIns = { nginx: "k8s.io/ingress-nginx", traefik: "traefik.io/ingress-controller" } as const;

const classNameOf = ({ metadata, spec }: networkingv1.Ingress): string | undefined =>
  spec?.ingressClassName ?? metadata?.annotations?.[classAnnotation];

function classesOf(ingress: networkingv1.Ingress, classes: readonly networkingv1.IngressClass[]): networkingv1.IngressClass[] {
  const name = classNameOf(ingress);
  return classes.filter(({ metadata }) =>
    name === undefined ? metadata?.annotations?.[defaultAnnotation] === "true" : metadata?.name === name,
  );
}

/** Why an Ingress cannot be served as its class asks. */
export function classProblemOf(ingress: networkingv1.Ingress, classes: readonly networkingv1.IngressClass[]): string | undefined {
  const found = classesOf(ingress, classes).find(({ spec }) => spec?.controller === ingressController && spec.parameters !== undefined);
  return found && `the IngressClass ${found.metadata?.name} has spec.parameters, and Lenj takes none`;
}

/** A flavor: the proxy serves it. A problem: nobody does. Undefined: another controller does. */
export function classify(ingress: networkingv1.Ingress, classes: readonly networkingv1.IngressClass[]): Flavor | Problem | undefined {
  const [name, found] = [classNameOf(ingress), classesOf(ingress, classes)];
  if (found.length > 0) return found.some((one) => one.spec?.controller === ingressController) ? "lenj" : undefined;
  if (name === "nginx" || name === "traefik") {
    // These controllers serve the annotation whatever their IngressClass is called.
    const isTaken = ingress.spec?.ingressClassName === undefined && classes.some((one) => one.spec?.controller === standIns[name]);
    return isTaken ? undefined : name;
  }
  const what =
    name === undefined ? "The Ingress has no class and no IngressClass is the default" : `There is no IngressClass ${JSON.stringify(name)}`;
  const names = classes.map((one) => one.metadata?.name).sort();
  const advice = names.length === 0 ? "" : `, or set spec.ingressClassName to ${names.join(" or ")}`;
  return { reason: "UnknownIngressClass", message: `${what}. Install an ingress controller for it${advice}.` };
}
