// The flags by which a lab connects its parts, and what it means that the user has replaced one. Pure.
import { addressPlan } from "./addresses.js";
import { flagOf, kindOfComponent } from "./component-settings.js";
import type { Components } from "./config.js";
import type { ProcessSpec } from "./spec.js";

const labNetwork = addressPlan.address.replace(/\d+\.\d+$/, "");
const flagValueOf = (arg: string): string => arg.slice(arg.indexOf("=") + 1);

const notSaved = (what: string): string => `snapshots do not include ${what}, and \`lenj down --purge\` does not delete them`;
const effects: Readonly<Record<string, string>> = {
  "runtime registry-mirror": "nodes get no built-in, loaded or pushed image. For a mirror of Docker Hub, set LENJ_REGISTRY_MIRRORS instead",
  "runtime root": notSaved("the node's images"),
  "runtime shared-image-root": notSaved("unpacked images"),
  "kubelet root-dir": notSaved("the pods' files"),
  "kubelet preloaded-images-url": "nodes do not learn of loaded images",
  "controller-manager volume-folder": notSaved("new volumes"),
  "dns hosts": "pods cannot resolve those names unless you repeat them",
  "store data-dir": "the lab cannot save snapshots or restore backups",
};

/** Users set these for their own purposes, and nothing else in the lab depends on them. */
const free = ["resolv-conf", "pod-manifest-path", "cni-conf-dir"];

/** One line for each flag whose own value, a path or an address of the lab, the user's values leave out. `own` lacks the user's settings. */
export function describeReplacedWiring(components: Components, own: readonly ProcessSpec[]): string[] {
  return Object.entries(components).flatMap(([name, { args = [] }]) => {
    const spec = own.find((one) => one.name === name || one.kind === name);
    return (spec?.args ?? []).flatMap((arg) => {
      const [flag, value] = [flagOf(arg), flagValueOf(arg)];
      const given = args.filter((one) => flagOf(one) === flag).map(flagValueOf);
      const isWiring = (/^(unix:|\/)/.test(value) || value.includes(labNetwork)) && !free.includes(flag);
      if (!isWiring || given.length === 0 || given.some((one) => `,${one},`.includes(`,${value},`))) return [];
      const effect = effects[`${spec?.kind} ${flag}`] ?? "other parts of the lab may depend on that value";
      return `--${flag} of ${name} replaces the lab's own ${value}: ${effect}`;
    });
  });
}

/** The flag, if any, that puts the API objects elsewhere than in the lab's store directories. */
export function findMovedStore(components: Components = {}): string | undefined {
  const isElsewhere = (kind: string | undefined, arg: string): boolean =>
    (kind === "store" && flagOf(arg) === "data-dir") ||
    (kind === "apiserver" && flagOf(arg) === "etcd-servers" && !arg.includes(labNetwork));
  return Object.entries(components).flatMap(([name, { args = [] }]) => args.filter((arg) => isElsewhere(kindOfComponent(name), arg)))[0];
}
