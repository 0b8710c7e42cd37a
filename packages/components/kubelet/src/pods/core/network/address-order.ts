/** Orders a pod's IPs with the node's primary family first, so that the first one is reachable. */
export function inOrderOfNode(podIPs: readonly string[], nodeIPs: readonly string[]): readonly string[] {
  const isPrimary = (ip: string): boolean => ip.includes(":") === nodeIPs[0]?.includes(":");
  return [...podIPs.filter(isPrimary), ...podIPs.filter((ip) => !isPrimary(ip))];
}
