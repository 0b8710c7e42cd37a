// How the lab's server on the host reaches the volume agent in a node's container.

/** The agent sends an empty line, reads a power-off as a line of JSON, and responds with its PowerCut. /run is private to the node. */
export const powerSocket = "/dev/shm/lenj-power.sock";

/** It outlasts a restart of the container. */
export const requestsFile = "/etc/lenj-volatile.json";

export interface VolumeRequests {
  readonly namespaces: readonly string[];
  /** Milliseconds since 1970. The requests of a server that was killed thus expire. */
  readonly untilMs: number;
}
