/** Listens for SIGPWR, which announces a power-off: the kubelet then terminates its pods and exits. Returns the function that stops listening. */
export function onPowerSignal(listener: () => void): () => void {
  process.on("SIGPWR", listener);
  return () => process.off("SIGPWR", listener);
}
