// What `lenj learn` needs from the CLI or the playground.
import type { Clock, Random } from "@lenj/base";
import type { LabClient } from "@lenj/lab";
import type { Command } from "@lenj/shell/process";
import type { CourseFiles } from "./unit.js";

export interface LearnHost {
  readonly course: CourseFiles;
  readonly clock: Clock;
  /** Chooses the seed if the student gives none. */
  readonly random: Random;
  readonly lab: Pick<LabClient, "status" | "faults" | "clear">;
  /** Whether pods are real containers, which the sections marked "(lab only)" need. */
  readonly hasContainers: boolean;
  /** Holds the current unit outside the cluster, because an incident may take the API server down. Initially "". */
  readonly state: { read(): string; write(text: string): void };
  /** An administrator's kubectl with this default namespace, independent of the student's context. */
  kubectl(namespace: string): Command;
  readonly lenj: Command;
  /** Sets the default namespace of the student's kubectl. Returns the earlier one, if a reset should return to it. */
  useNamespace(namespace: string): string | undefined;
}
