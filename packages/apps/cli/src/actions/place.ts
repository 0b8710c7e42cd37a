// `lenj place`: where the scheduler would put pods, on a snapshot of any cluster.
import { readUserText } from "@lenj/lab/drivers";
import type { Output } from "@lenj/lab-commands/context";
import { showPlacement } from "@lenj/lab-commands/place";

export const place = (output: Output, files: readonly string[], namespace: string): void =>
  showPlacement(output, files, readUserText, namespace);
