/** SIGPWR, by which a machine tells that its power goes: the kubelet then ends its pods in order, and itself. Returns the function that stops listening. */
export function onPowerSignal(listener: () => void): () => void {
  process.on("SIGPWR", listener);
  return () => process.off("SIGPWR", listener);
}
