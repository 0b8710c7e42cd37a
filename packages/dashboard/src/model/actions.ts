// What one can do to a part of the lab: the command that does it, and what the dashboard's button asks for. Pure.
import type { LabStatus } from "@lenj/lab/api/control";

export interface Action {
  readonly label: string;
  /** As typed in a terminal. */
  readonly command: string;
  readonly path: ActionPath;
  readonly parameters: Readonly<Record<string, string>>;
}

/** Requests to the supervisor that a page may make. */
export const actionPaths = ["/process", "/power", "/partition", "/heal", "/link"] as const;
export type ActionPath = (typeof actionPaths)[number];

/** `name`: a process or a host. */
export function actionsOn(name: string, status: LabStatus): Action[] {
  const node = status.nodes.find((candidate) => candidate.name === name);
  const processes = status.processes.filter((process) => process.name === name || process.name.startsWith(`${name}/`));
  if (node?.power === "off") return [power(name, "on")];
  // A pretend node is no host of its own.
  if (node === undefined && processes.length === 0) return [];
  return [
    ...(node === undefined ? [] : [power(name, "off")]),
    ...processes.flatMap((process) => onProcess(process.name, process.state, processes.length > 1)),
    ...onNetwork(name, status),
  ];
}

const power = (node: string, to: "on" | "off"): Action => ({
  label: to === "on" ? "Power on" : "Pull the plug",
  command: `lenj power ${to} ${node}`,
  path: "/power",
  parameters: { node, to },
});

function onProcess(name: string, state: string, isOneOfMany: boolean): Action[] {
  const what = isOneOfMany ? ` ${name.split("/")[1]}` : "";
  const act = (label: string, verb: string, more: Record<string, string> = {}): Action => ({
    label: `${label}${what}`,
    command: `lenj ${verb} ${name}${more["hold"] === "true" ? " --hold" : ""}`,
    path: "/process",
    parameters: { name, verb, ...more },
  });
  if (state === "paused") return [act("Resume", "resume"), act("Kill", "kill")];
  if (state !== "running") return [act("Start", "start")];
  const all = [act("Kill", "kill"), act("Kill and hold down", "kill", { hold: "true" }), act("Pause", "pause"), act("Restart", "restart")];
  return isOneOfMany ? all.slice(0, 1) : all;
}

function onNetwork(host: string, { cuts, links, processes }: LabStatus): Action[] {
  const isCut = cuts.some((cut) => cut.includes(host));
  const isSlow = links.some((link) => link.host === host);
  const peers = processes.filter(({ kind, name }) => kind === "store" && name !== host && host.startsWith("store-"));
  const cut = (other?: string): Action => ({
    label: other === undefined ? "Cut off from all" : `Cut off from ${other}`,
    command: `lenj partition ${host}${other === undefined ? "" : ` ${other}`}`,
    path: "/partition",
    parameters: { a: host, ...(other === undefined ? {} : { b: other }) },
  });
  return [
    ...(isCut
      ? [{ label: "Heal the network", command: `lenj heal ${host}`, path: "/heal" as const, parameters: { a: host } }]
      : [cut(), ...peers.map(({ name }) => cut(name))]),
    isSlow
      ? { label: "Restore the link", command: `lenj link ${host}`, path: "/link", parameters: { host } }
      : {
          label: "Lose packets",
          command: `lenj link ${host} --loss 20%`,
          path: "/link",
          parameters: { host, lossPercent: "20" },
        },
  ];
}
