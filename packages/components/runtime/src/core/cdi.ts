// Devices by name, as the Container Device Interface describes them: files of vendors say what a container gets with each. Pure.
// Source: github.com/cncf-tags/container-device-interface, SPEC.md.
import { cut } from "@lenj/base";
import { encodeUTF8 } from "@lenj/base/bytes";
import type { ContainerConfig } from "@lenj/proto/cri";
import { RuntimeError } from "./errors.js";

export interface CDIEdits {
  /** NAME=value */
  readonly env?: readonly string[];
  readonly deviceNodes?: readonly { readonly path: string; readonly hostPath?: string; readonly permissions?: string }[];
  readonly mounts?: readonly { readonly hostPath: string; readonly containerPath: string; readonly options?: readonly string[] }[];
  readonly hooks?: readonly object[];
}

export interface CDISpec {
  readonly cdiVersion: string;
  /** vendor.example.com/class */
  readonly kind: string;
  readonly devices: readonly { readonly name: string; readonly containerEdits?: CDIEdits }[];
  /** For every device of the file. */
  readonly containerEdits?: CDIEdits;
}

/**
 * The container with what its devices bring along: `vendor.example.com/class=name` each.
 * Throws RuntimeError for devices that no file knows, and for what this runtime cannot give.
 */
export function withNamedDevices(config: ContainerConfig, specs: readonly CDISpec[]): ContainerConfig {
  if (config.CDIDevices.length === 0) return config;
  const edits = new Set<CDIEdits>();
  const unknown: string[] = [];
  for (const { name } of config.CDIDevices) {
    const [kind, device] = name.split("=");
    const found = specs
      .filter((spec) => spec.kind === kind)
      .flatMap((spec) => spec.devices.filter((candidate) => candidate.name === device).map((candidate) => ({ spec, candidate })))
      .at(-1);
    if (found === undefined) unknown.push(name);
    else for (const own of [found.spec.containerEdits, found.candidate.containerEdits]) if (own !== undefined) edits.add(own);
  }
  const refuse = (why: string): RuntimeError => new RuntimeError("UNKNOWN", `CDI device injection failed: ${why}`);
  if (unknown.length > 0) throw refuse(`unresolvable CDI devices ${unknown.join(", ")}`);
  const all = [...edits];
  if (all.some(({ hooks = [] }) => hooks.length > 0)) throw refuse("hooks are not supported");
  return {
    ...config,
    envs: [...config.envs, ...all.flatMap(({ env = [] }) => env.map(splitVariable))],
    devices: [
      ...config.devices,
      ...all.flatMap(({ deviceNodes = [] }) =>
        deviceNodes.map(({ path, hostPath = path, permissions = "rwm" }) => ({ containerPath: path, hostPath, permissions })),
      ),
    ],
    mounts: [
      ...config.mounts,
      ...all.flatMap(({ mounts = [] }) =>
        mounts.map(({ hostPath, containerPath, options = [] }) => ({
          ...plainMount,
          hostPath,
          containerPath,
          readonly: options.includes("ro"),
        })),
      ),
    ],
  };
}

const plainMount: Omit<ContainerConfig["mounts"][number], "hostPath" | "containerPath" | "readonly"> = {
  selinuxRelabel: false,
  propagation: 0,
  uidMappings: [],
  gidMappings: [],
  recursiveReadOnly: false,
  image: undefined,
  imageSubPath: "",
};

function splitVariable(text: string): ContainerConfig["envs"][number] {
  const [key, value = ""] = cut(text, "=");
  return { key, value: encodeUTF8(value) };
}
