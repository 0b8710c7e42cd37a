import type { Subcommand } from "../cli/subcommand.js";
import { apply, create, replace, viewLastApplied } from "./apply.js";
import { attach } from "./attach.js";
import { canI, whoami } from "./auth.js";
import { clusterCommands } from "./cluster.js";
import { configCommands } from "./config.js";
import { exec, logs } from "./containers.js";
import { cp } from "./cp.js";
import { configGenerators } from "./create-config.js";
import { networkGenerators } from "./create-network.js";
import { rbacGenerators } from "./create-rbac.js";
import { workloadGenerators } from "./create-workloads.js";
import { certificateCommands, createToken } from "./credentials.js";
import { debug } from "./debug.js";
import { deleteCommand } from "./delete.js";
import { describe } from "./describe.js";
import { diff } from "./diff.js";
import { cordon, drain, uncordon } from "./drain.js";
import { edit } from "./edit.js";
import { events } from "./events.js";
import { explain } from "./explain.js";
import { expose } from "./expose.js";
import { get } from "./get.js";
import { kustomize } from "./kustomize.js";
import { annotate, label } from "./label.js";
import { patch } from "./patch.js";
import { portForward } from "./port-forward.js";
import { rolloutCommands } from "./rollout.js";
import { rolloutStatus } from "./rollout-status.js";
import { run } from "./run.js";
import { autoscale, scale } from "./scale.js";
import { setCommands } from "./set.js";
import { taint } from "./taint.js";
import { topNode, topPod } from "./top.js";
import { wait } from "./wait.js";

/** In the order of the help. */
export const subcommands: readonly Subcommand[] = [
  [get, describe, events, logs, exec, attach, cp, debug, portForward, topPod, topNode, wait, explain],
  [apply, viewLastApplied, diff, kustomize, create, ...workloadGenerators, ...configGenerators, ...networkGenerators],
  [...rbacGenerators, createToken, run, expose, deleteCommand],
  [edit, patch, replace, label, annotate, ...setCommands, scale, autoscale, rolloutStatus, ...rolloutCommands],
  [cordon, uncordon, drain, taint, canI, whoami, ...certificateCommands, ...clusterCommands, ...configCommands],
].flat();
