// What one can do to a part of the lab: the command that does it, and what the dashboard's button asks for. Pure.
import type { FaultType } from "@lenj/faults";
import type { ActiveFault, LabStatus } from "@lenj/lab";

export interface Action {
  readonly label: string;
  /** As typed in a terminal. */
  readonly command: string;
  readonly path: ActionPath | "/write" | "/pod" | "/pod/delete" | "/deployment" | "/deployment/delete";
  readonly parameters: Readonly<Record<string, string>>;
}

/** The routes that change the lab. */
export type ActionPath = "/inject" | "/clear" | "/start" | "/resume" | "/power-on" | "/heal";

/** These have an opposite action of their own. */
const endedByOperation: readonly FaultType[] = ["kill", "pause", "power-off", "partition"];

/** `parameters` have the names and units of an experiment file; `words` are the same on the command line. */
export const faultAction = (label: string, type: FaultType, target: string, parameters: Action["parameters"] = {}, words = ""): Action => ({
  label,
  command: `lenj ${type} ${target} ${words}`.trimEnd(),
  path: "/inject",
  parameters: { type, target, ...parameters },
});

export const clearAction = ({ id, fault }: ActiveFault): Action => ({
  label: `Clear ${fault.type}`,
  command: `lenj clear ${id}`,
  path: "/clear",
  parameters: { id },
});

/** `name`: a process or a host. */
export function actionsOn(name: string, status: LabStatus): Action[] {
  const node = status.nodes.find((candidate) => candidate.name === name);
  const processes = status.processes.filter((process) => process.name === name || process.name.startsWith(`${name}/`));
  if (node?.power === "off")
    return [{ label: "Power on", command: `lenj power on ${name}`, path: "/power-on", parameters: { target: name } }];
  // A fake node is no host of its own.
  if (node === undefined && processes.length === 0) return [];
  return [
    ...(node === undefined ? [] : [faultAction("Power off", "power-off", name)]),
    ...processes.flatMap((process) => onProcess(process.name, process.state, processes.length > 1)),
    ...onNetwork(name, status),
    ...(status.faults ?? [])
      .filter(({ fault: { type, target } }) => target.split("/")[0] === name && !endedByOperation.includes(type))
      .map(clearAction),
  ];
}

function onProcess(target: string, state: string, isOneOfMany: boolean): Action[] {
  const what = isOneOfMany ? ` ${target.split("/")[1]}` : "";
  const operate = (label: string, verb: "start" | "resume"): Action => ({
    label: label + what,
    command: `lenj ${verb} ${target}`,
    path: `/${verb}`,
    parameters: { target },
  });
  const kill = faultAction(`Kill${what}`, "kill", target);
  if (state === "paused") return [operate("Resume", "resume"), kill];
  if (state !== "running") return [operate("Start", "start")];
  if (isOneOfMany) return [kill];
  return [
    kill,
    faultAction("Kill and hold down", "kill", target, { hold: "true" }, "--hold"),
    faultAction("Pause", "pause", target),
    faultAction("Restart", "restart", target),
  ];
}

function onNetwork(host: string, { cuts, links, processes }: LabStatus): Action[] {
  const peers = processes.filter(({ kind, name }) => kind === "store" && name !== host && host.startsWith("store-"));
  const heal: Action = { label: "Heal the partition", command: `lenj heal ${host}`, path: "/heal", parameters: { a: host } };
  const partitions = [
    faultAction("Partition from all", "partition", host),
    ...peers.map(({ name }) => faultAction(`Partition from ${name}`, "partition", host, { from: name }, name)),
  ];
  return [
    ...(cuts.some((cut) => cut.includes(host)) ? [heal] : partitions),
    ...(links.some((link) => link.host === host) ? [] : [faultAction("Add packet loss", "loss", host, { percent: "20%" }, "20%")]),
  ];
}
