// The runtime's files on disk. `root` survives a reboot of the node; `state` must not.

export interface Layout {
  readonly root: string;
  readonly state: string;
}

export const sandboxRecords = (layout: Layout): string => `${layout.root}/sandboxes`;
export const containerRecords = (layout: Layout): string => `${layout.root}/containers`;
export const mountPointLayers = (layout: Layout): string => `${layout.root}/mount-points`;
export const launcherDirectory = (layout: Layout): string => `${layout.state}/bin`;
export const podCIDRFile = (layout: Layout): string => `${layout.state}/pod-cidr`;
export const exitsDirectory = (layout: Layout): string => `${layout.state}/exits`;
export const networkPinsDirectory = (layout: Layout): string => `${layout.state}/netns`;
export const networkPin = (layout: Layout, sandboxID: string): string => `${networkPinsDirectory(layout)}/${sandboxID}`;
/** Pins the user namespace of a pod with users of its own. */
export const usersPin = (layout: Layout, sandboxID: string): string => `${networkPin(layout, sandboxID)}.users`;

/** Files of a running sandbox or container. */
export const runDirectory = (layout: Layout, id: string): string => `${layout.state}/run/${id}`;
export const pidFile = (layout: Layout, id: string): string => `${runDirectory(layout, id)}/pid`;
export const exitDraft = (layout: Layout, id: string): string => `${runDirectory(layout, id)}/exit.draft`;
/** Exists if the container was killed for its sampled memory. */
export const oomMark = (layout: Layout, id: string): string => `${runDirectory(layout, id)}/oom-killed`;
export const sharedMemory = (layout: Layout, sandboxID: string): string => `${runDirectory(layout, sandboxID)}/shm`;
export const pipe = (
  layout: Layout,
  containerID: string,
  name: "stdin" | "stdout" | "stderr" | "output" | "output-answers" | "control",
): string => `${runDirectory(layout, containerID)}/${name}`;
/** How far a container's output is in its log. */
export const outputJournal = (layout: Layout, containerID: string): string => `${runDirectory(layout, containerID)}/output-journal`;
/** The data directory of host-local for the built-in network. */
export const addressReservations = (layout: Layout): string => `${layout.state}/ipam`;

/** The name of every shim in process lists. */
export const shimName = "lenj-shim";
