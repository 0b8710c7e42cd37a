import { boolFlag, type FlagValues, intFlag, listFlag, stringFlag } from "@lenj/component-base";

export const runtimeFlags = {
  listen: stringFlag("Unix socket of the CRI server", "unix:///run/lenj/runtime.sock"),
  root: stringFlag("Directory for images and containers; must survive a reboot", "/var/lib/lenj/runtime"),
  state: stringFlag("Directory for the state of running containers; must not survive a reboot", "/run/lenj/runtime"),
  "streaming-address": stringFlag("Address of the exec, attach and port-forward server", "127.0.0.1"),
  "streaming-port": intFlag("Port of the streaming server; 0 picks a free port", 0),
  "registry-mirror": listFlag("URLs of registry mirrors that are tried first for every image"),
  "registry-mirror-auth": boolFlag("Send each pull's credentials to the mirrors, and wait without a time limit while they pull the image"),
  "docker-hub-mirror": listFlag("URLs of mirrors that are tried next, for images of Docker Hub only"),
  "direct-registry": listFlag(
    "Registries that are contacted when the mirrors fail, as host[:port] or CIDR, besides those on loopback; if empty, all are",
  ),
  "registry-certs": stringFlag(
    "Directory of registries' CA certificates (<host[:port]>/*.crt), client certificates (*.cert with *.key) and mirrors (hosts.toml)",
    "/etc/containerd/certs.d",
  ),
  "insecure-registry": listFlag("Registries that may use plain HTTP or an unverified certificate, as host[:port] or CIDR"),
  "shared-image-root": stringFlag("Directory of unpacked images shared by several nodes on one host; if empty, images are not shared"),
  "pod-cidr": stringFlag("Pod CIDR to use until the kubelet sets one"),
  "cni-conf-dir": stringFlag(
    "Directory of CNI configurations (.conflist, .conf), of which the first is used; without one, pods use the built-in network",
  ),
  "node-cni-conf-dir": stringFlag(
    "The node's own directory of CNI configurations, which is read if --cni-conf-dir has none; it gets one for the built-in network",
  ),
  "built-in-network": stringFlag("Name of the built-in network, whose file is 10-NAME.conflist; if empty, pods need a CNI plugin", "lenj"),
  "cni-bin-dir": listFlag("Directories of the CNI plugin binaries", ["/opt/cni/bin", "/usr/lib/cni"]),
  "seccomp-profile-root": stringFlag(
    "Fallback directory for Localhost seccomp profiles that are not in the kubelet's",
    "/var/lib/kubelet/seccomp",
  ),
  "health-address": stringFlag("Address of the health and metrics server", "127.0.0.1"),
  "health-port": intFlag("Port of the health and metrics server; 0 disables it", 0),
} as const;

export type RuntimeProcessOptions = FlagValues<typeof runtimeFlags>;

export function validateRuntimeOptions(options: RuntimeProcessOptions): string[] {
  const problems: string[] = [];
  if (socketPath(options.listen) === undefined) problems.push(`--listen must be unix:///path, got ${JSON.stringify(options.listen)}`);
  for (const [flag, value] of Object.entries({ root: options.root, state: options.state })) {
    if (!value.startsWith("/")) problems.push(`--${flag} must be an absolute path, got ${JSON.stringify(value)}`);
  }
  for (const [flag, urls] of Object.entries({ "registry-mirror": options.registryMirror, "docker-hub-mirror": options.dockerHubMirror }))
    for (const url of urls)
      if (!/^https?:\/\/[^/]+/.test(url)) problems.push(`--${flag} must be an http(s) URL, got ${JSON.stringify(url)}`);
  for (const [flag, port] of Object.entries({ "streaming-port": options.streamingPort, "health-port": options.healthPort })) {
    if (port < 0 || port > 65_535) problems.push(`--${flag} must be between 0 and 65535, inclusive, got ${port}`);
  }
  if (options.podCidr !== "" && !/^\d+(\.\d+){3}\/\d+/.test(options.podCidr))
    problems.push(`--pod-cidr must be an IPv4 range, got ${JSON.stringify(options.podCidr)}`);
  if (!/^[\w.-]*$/.test(options.builtInNetwork))
    problems.push(`--built-in-network must consist of letters, digits, "_", "." and "-", got ${JSON.stringify(options.builtInNetwork)}`);
  return problems;
}

/** Path of a unix:// endpoint; undefined for anything else. */
export function socketPath(endpoint: string): string | undefined {
  return /^unix:\/\/(\/.+)$/.exec(endpoint)?.[1];
}
