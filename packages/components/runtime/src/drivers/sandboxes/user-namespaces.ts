// User namespaces of pods: which pods need one, and the process that creates it.
import { writeFileSync } from "node:fs";
import { NamespaceMode, type PodSandboxConfig, type IDMapping as WireMapping } from "@lenj/proto/cri";
import { RuntimeError } from "../../core/errors.js";
import { assembleNamespaceHolder, type IDMapping, type UserNamespace } from "../../core/launch/user-namespace.js";
import type { Environment } from "../environment.js";
import { shimName, usersPin } from "../state/layout.js";

/** Undefined: the pod has the node's users. */
export function userNamespaceOf(
  { layout }: Pick<Environment, "layout">,
  sandboxID: string,
  config: PodSandboxConfig,
): UserNamespace | undefined {
  const options = config.linux?.securityContext?.namespaceOptions?.usernsOptions;
  if (options === undefined || options.mode !== NamespaceMode.POD) return undefined;
  return { pin: usersPin(layout, sandboxID), uids: mappingsOf(options.uids) };
}

/** Throws RuntimeError INVALID_ARGUMENT for users that cannot be. */
export function checkUserNamespace(config: PodSandboxConfig, isSupported: boolean): void {
  const namespaces = config.linux?.securityContext?.namespaceOptions;
  if (namespaces?.usernsOptions?.mode !== NamespaceMode.POD) return;
  const refuse = (why: string): RuntimeError => new RuntimeError("INVALID_ARGUMENT", why);
  if (!isSupported) throw refuse("user namespaces are not supported by this runtime");
  if ([namespaces.network, namespaces.ipc, namespaces.pid].includes(NamespaceMode.NODE))
    throw refuse("user namespaces cannot be used with host namespaces");
  const { uids, gids } = namespaces.usernsOptions;
  if (![uids, gids].every((mappings) => mappings.some(({ containerId }) => containerId === 0)))
    throw refuse("user namespaces need a mapping for user and group 0");
}

export interface NamespaceHolder {
  readonly pid: number;
  end(): void;
}

/** Creates the pod's user namespace, and the namespaces `types` (CLONE_NEW…) in it. They last while the holder or any process that joined them runs. */
export async function holdNamespaces(
  { launcher, privileges }: Pick<Environment, "launcher" | "privileges">,
  config: PodSandboxConfig,
  types: number,
): Promise<NamespaceHolder> {
  const { shimPID: pid } = await launcher.startShim(assembleNamespaceHolder(privileges.architecture, shimName, types));
  const end = (): void => void process.kill(pid, "SIGKILL");
  const options = config.linux?.securityContext?.namespaceOptions?.usernsOptions;
  const lines = (mappings: readonly WireMapping[] = []): string =>
    mappingsOf(mappings)
      .map(({ containerID, hostID, length }) => `${containerID} ${hostID} ${length}\n`)
      .join("");
  try {
    writeFileSync(`/proc/${pid}/uid_map`, lines(options?.uids));
    writeFileSync(`/proc/${pid}/gid_map`, lines(options?.gids));
  } catch (error) {
    end();
    throw new RuntimeError("UNKNOWN", `failed to map the users of the pod: ${(error as Error).message}`, { cause: error });
  }
  return { pid, end };
}

function mappingsOf(mappings: readonly WireMapping[]): IDMapping[] {
  return mappings.map(({ containerId, hostId, length }) => ({ containerID: containerId, hostID: hostId, length }));
}
