// Released names that have been replaced.
import { NodeSandbox } from "./node-sandbox.js";
import { removeNodeSandboxCgroups } from "./sandbox-cgroups.js";
import { nodeSandboxScript } from "./sandbox-script.js";

/** @deprecated Use {@link NodeSandbox}. */
export const NodeCapsule = NodeSandbox;
/** @deprecated Use {@link NodeSandbox}. */
export type NodeCapsule = NodeSandbox;
/** @deprecated Use {@link nodeSandboxScript}. This one reads CAPSULE_INIT in place of NODE_SANDBOX_INIT. */
export const capsuleProgram: string = nodeSandboxScript.replace("NODE_SANDBOX_INIT", "CAPSULE_INIT");
/** @deprecated Use {@link removeNodeSandboxCgroups}. */
export const removeCapsuleCgroups = removeNodeSandboxCgroups;
