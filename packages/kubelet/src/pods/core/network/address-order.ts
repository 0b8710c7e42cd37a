/** A pod's addresses, those of the node's first family first: whatever asks for one address then gets one that others reach. */
export function inOrderOfNode(podIPs: readonly string[], nodeIPs: readonly string[]): readonly string[] {
  const isPrimary = (ip: string): boolean => ip.includes(":") === nodeIPs[0]?.includes(":");
  return [...podIPs.filter(isPrimary), ...podIPs.filter((ip) => !isPrimary(ip))];
}
