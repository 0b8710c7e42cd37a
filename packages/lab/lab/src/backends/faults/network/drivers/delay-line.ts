// Holds up what leaves an interface, on kernels without netem.
//
// Owns:  the program that does it, and the rules that lead there. They go with it, however it ends: the link is whole again then.
// L1. With `isKept`, the tap and the empty table stay. Removing a hook drops the packets that faults on pods are holding in that namespace.
import { coded } from "@lenj/base";
import { architecture, spawnProgram } from "@lenj/syscalls/spawn";
import { run, tryRun } from "../../../../host/drivers/run.js";
import { assembleDelayLine, formatBypass, formatDetour, formatDetourFlush, formatDetourRemoval, tapOf } from "../delay-line.js";

export interface DelayLine {
  /** New packets bypass the line. Those in it are still delivered. */
  bypass(): Promise<unknown>;
  close(): Promise<void>;
}

/** `namespace`: the name of the network namespace that has the device; default: this process's own. */
export async function startDelayLine(device: string, delayMs: number, namespace?: string, isKept = false): Promise<DelayLine> {
  const enter = [...(namespace === undefined ? [] : [`--net=/run/netns/${namespace}`]), "--"];
  const nft = [...enter, "nft", "-f", "-"];
  // This fails if the tap exists already. The program reports any other cause.
  if (isKept) await tryRun("nsenter", [...enter, "ip", "tuntap", "add", "dev", tapOf(device), "mode", "tap"]);
  const child = spawnProgram(assembleDelayLine(architecture(), device, delayMs), { through: ["nsenter", ...enter] });
  const removeDetour = (): Promise<unknown> =>
    tryRun("nsenter", nft, { input: (isKept ? formatDetourFlush : formatDetourRemoval)(device) });
  const ended = new Promise((resolve) => child.once("close", resolve).once("error", resolve)).then(removeDetour);
  const close = async (): Promise<void> => {
    await removeDetour();
    child.kill("SIGKILL");
    await ended;
  };
  const hasTap = new Promise<true>((resolve) => child.stdout?.on("data", () => resolve(true)));
  if ((await Promise.race([hasTap, ended])) !== true)
    throw new Error(
      coded(
        "delay-needs-netem",
        "Cannot inject delay: the kernel has no sch_netem, and this user cannot open /dev/net/tun. A delay of a pod needs neither.",
      ),
    );
  try {
    // Without an address it has nothing to say of its own.
    await tryRun("nsenter", [...enter, "ip", "link", "set", tapOf(device), "addrgenmode", "none"]);
    await run("nsenter", [...enter, "ip", "link", "set", tapOf(device), "up"]);
    await run("nsenter", nft, { input: formatDetour(device) });
  } catch (cause) {
    await close();
    const problem = `Cannot inject delay: it needs a kernel with sch_netem, or else Linux 5.16 and nft 1.0.1: ${(cause as Error).message}`;
    throw new Error(coded("delay-needs-netem", problem), { cause });
  }
  return { bypass: () => tryRun("nsenter", nft, { input: formatBypass(device) }), close };
}
