// Containers of the real Docker on the nodes' network. Pure.
import type { AttachedContainer } from "@lenj/lab/drivers";
import { isSet, parseCommandLine } from "./command-line.js";
import type { PortBindings } from "./objects.js";

/** The part of `docker inspect` that matters here. */
export interface Container {
  readonly Id: string;
  readonly Name: string;
  readonly State: { readonly Running: boolean };
  readonly Config: { readonly ExposedPorts?: Readonly<Record<string, unknown>> | null };
  readonly NetworkSettings: { readonly Ports: PortBindings | null; readonly Networks: Record<string, { readonly IPAddress?: string }> };
}

/** Where the host reaches each TCP port of a container: where it is published, or else at the container's own address. */
export function reachablePortsOf({ Config, NetworkSettings: { Ports, Networks } }: Container): AttachedContainer["ports"] {
  const own = Object.values(Networks).find(({ IPAddress }) => IPAddress)?.IPAddress;
  return Object.keys({ ...Config.ExposedPorts, ...Ports }).flatMap((key) => {
    const [port, binding] = [Number.parseInt(key, 10), Ports?.[key]?.[0]];
    const host = binding === undefined ? own : ["", "0.0.0.0", "::"].includes(binding.HostIp) ? "127.0.0.1" : binding.HostIp;
    return key.endsWith("/tcp") && host !== undefined ? { port, host, hostPort: Number(binding?.HostPort ?? port) } : [];
  });
}

/** The flags of `docker run` and `docker create` without a value. All others have one. */
const switches =
  "detach,d interactive,i tty,t publish-all,P quiet,q rm init privileged read-only no-healthcheck oom-kill-disable sig-proxy use-api-socket";
const shortFlags = "attach,a= cpu-shares,c= env,e= hostname,h= label,l= memory,m= publish,p= user,u= volume,v= workdir,w=";

export interface RunPlan {
  /** Without the network. */
  readonly args: readonly string[];
  readonly aliases: readonly string[];
  readonly isDetached: boolean;
}

/** For the arguments of `docker run` or `docker create`. Undefined unless they name the network. */
export function planRun(args: readonly string[], isOwnNetwork: (name: string) => boolean): RunPlan | undefined {
  const known = `${switches} ${shortFlags}`;
  const others = args.flatMap((arg) => /^--([\w-]+)/.exec(arg)?.[1] ?? []).filter((name) => !known.split(/[ ,]/).includes(name));
  const line = parseCommandLine(args, [known, ...others.map((name) => `${name}=`)].join(" "), true);
  const isNetwork = (word: string): boolean => isOwnNetwork(/^--net(?:work)?=(.*)/.exec(word)?.[1] ?? "");
  if (!line.flagWords.some(isNetwork)) return undefined;
  return {
    args: [...line.flagWords.filter((word) => !isNetwork(word) && !/^--net(work)?-alias=/.test(word)), ...line.operands],
    aliases: [...(line.flags["net-alias"] ?? []), ...(line.flags["network-alias"] ?? [])],
    isDetached: isSet(line, "detach"),
  };
}
