/** What a checkpoint has not kept. `interrupted` are the pods whose processes it could not continue. */
export function describeRestart(interrupted: readonly string[]): string {
  const restart = "The cluster continues from a checkpoint, so its control plane and kubelets have restarted.";
  if (interrupted.length === 0) return restart;
  return `${restart} Scripts in these pods lost their memory, and only their containers' own commands started again: ${interrupted.join(", ")}.`;
}
