// Deletes the cluster at the end of the job, if the action has created it.
import { clusterFlags, input, mustRun, run } from "./runner.mjs";

const kind = process.env.STATE_kind;
if (kind !== undefined) (input("ignore_failed_clean") === "true" ? run : mustRun)([kind, "delete", "cluster", ...clusterFlags]);
