// The commands that inject, list and clear faults. There is one command for each descriptor of @lenj/faults.
import {
  describeCaveats,
  describeInjected,
  describeLosses,
  expandNodeSets,
  expectationOf,
  type FaultType,
  type FieldParameter,
  faultDescriptors,
  faultTypes,
  formatHits,
  isLasting,
  isNodeSet,
  parametersOf,
  qualifyTarget,
  scopesOf,
} from "@lenj/faults";
import { type ActiveFault, type Change, type LabClient, readParameter } from "@lenj/lab";
import { changeLab, type LabContext } from "./context.js";
import { injectFault, injectInto, refuseNode } from "./inject.js";
import { parseCommand, parseMilliseconds, parseWholeNumber } from "./parsers.js";
import { type ArgumentSyntax, namespaceOption, type OptionSyntax, type Parser, type Runnable } from "./syntax.js";
import { formatTable } from "./table.js";

const podHeading = "Options for pods:";

const selectionOptions: readonly OptionSyntax[] = [
  { usage: "-l, --selector <labels>", help: "label selector (default: all running pods of the namespace)" },
  { usage: "--pick <amount>", help: "one (default), all, a number, or a percentage such as 30%" },
  { usage: "--where <command>", help: "only pods in which this command succeeds: shell text, or a JSON array", parse: parseCommand },
  { usage: "--named-by <command>", help: "only the pod whose name or address this command prints in the pods", parse: parseCommand },
  { usage: "--seed <number>", help: "make random choices repeatable", parse: parseWholeNumber },
].map((option) => ({ ...option, heading: 'Options that select pods, with the target "pods":' }));

export const faultCommands: readonly Runnable<LabContext>[] = [
  ...faultTypes.map(faultCommand),
  {
    name: "faults",
    description: "list the faults that are in effect, and what they have hit",
    options: [{ usage: "--all", help: "also list those that have ended, with the reason", default: false }],
    run: listFaults,
  },
  {
    name: "clear",
    description: "end faults by the IDs that `lenj faults` shows",
    arguments: [{ usage: "[id...]" }],
    options: [{ usage: "--all", help: "end all faults", default: false }],
    async run(context, [ids]: [string[]], { all }: { all: boolean }) {
      if (all === ids.length > 0) throw new Error("Give either the IDs of faults or --all. `lenj faults` lists them.");
      await changeLab(context, async (lab) => {
        const changes = await lab.clear(all ? {} : { ids });
        return changes.length > 0 ? changes : { subject: "lab", text: "has no faults" };
      });
    },
  },
  repairCommand("resume", "resume a paused process, node or pod"),
  repairCommand("start", "start a process or pod that is held or stopped"),
  repairCommand("replace", "replace a store member whose disk is lost or damaged by a new member with an empty disk"),
  {
    name: "power",
    description: "power a node on, or off like `lenj power-off`",
    arguments: [{ usage: "<state>" }, { usage: "<node>" }],
    options: [
      { usage: "--graceful", help: faultDescriptors["power-off"].parameters.graceful.help, default: false },
      { usage: "--for <duration>", help: "power it on again after this time", parse: parseMilliseconds },
    ],
    async run(context, [to, target]: [string, string], options: { graceful: boolean; for?: number }) {
      if (to === "on") return changeLab(context, (lab) => powerOn(lab, target));
      if (to !== "off") throw new Error(`Unknown power state ${JSON.stringify(to)}: must be on or off`);
      await injectFault(context, { type: "power-off", target, graceful: options.graceful }, options.for);
    },
  },
  {
    name: "heal",
    description: "reconnect two hosts, one host with all others, or all hosts; unlike clear, it can end a part of a partition",
    arguments: [{ usage: "[a]" }, { usage: "[b]" }],
    async run(context, ends: [string?, string?]) {
      const namespace = await context.namespace();
      const [a, b] = ends.map((end) => end && qualifyTarget(end, namespace));
      await changeLab(context, (lab) => lab.heal(a, b));
    },
  },
];

/** Of a set of nodes, those that are off. */
async function powerOn(lab: LabClient, target: string): Promise<Change | Change[]> {
  if (!isNodeSet(target)) return await lab.powerOn(target);
  const status = await lab.status();
  const off = expandNodeSets({ type: "power-off", target }, status).filter((member) =>
    status.nodes.some(({ name, power }) => name === member.target && power === "off"),
  );
  if (off.length === 0) throw new Error(`No node of ${target} is powered off`);
  return await Promise.all(off.map((member) => lab.powerOn(member.target)));
}

function repairCommand(name: "resume" | "start" | "replace", description: string): Runnable<LabContext> {
  return {
    name,
    description,
    arguments: [{ usage: "<process>" }],
    options: name === "replace" ? [] : [namespaceOption("a pod")],
    async run(context, [target]: [string], { namespace }: { namespace?: string }) {
      const qualified = qualifyTarget(target, namespace ?? (await context.namespace()));
      await changeLab(context, (lab) =>
        lab[name](qualified).catch(async (error: unknown) => {
          if (name === "start") await refuseNode(lab, name, target, `lenj power on ${target}`);
          throw error;
        }),
      );
    },
  };
}

function faultCommand(type: FaultType): Runnable<LabContext> {
  const { summary, target } = faultDescriptors[type];
  const parameters = parametersOf(type);
  const positional = parameters.filter(({ isPositional }) => isPositional);
  const scopes = scopesOf(type);
  const forms = { lab: `a ${target}`, pod: 'pod/NAME, or "pods" with a selector', "service account": "serviceaccount/NAME" };
  // Pods have the seed among their `selectionOptions`.
  const options = parameters
    .filter(({ isPositional, field, scope }) => !isPositional && !(field === "seed" && scope === "pod"))
    .map(optionOf);
  if (isLasting({ type, target: "", hold: true } as never))
    options.push({ usage: "--for <duration>", help: "clear the fault after this time", parse: parseMilliseconds });
  if (scopes.some((scope) => scope !== "lab")) options.push(namespaceOption("the target"));
  if (scopes.includes("pod")) options.push(...selectionOptions);
  if (scopes.includes("pod") && parameters.some(({ field }) => field === "from"))
    options.push({ usage: "--from-selector <labels>", help: "use the other pods with these labels as the peers", heading: podHeading });
  return {
    name: type,
    description: summary,
    // Shell completion goes by the names of the arguments.
    arguments: [
      { usage: `<${target.split(" or ")[0]?.replace(" ", "")}>`, help: `the target: ${scopes.map((scope) => forms[scope]).join(", ")}` },
      ...positional.map(argumentOf),
    ],
    options,
    // A negative offset looks like an option.
    allowsUnknownOptions: parameters.some(({ unit }) => unit === "offset"),
    run(context, [name, ...rest]: [string, ...unknown[]], given: Record<string, unknown>) {
      const values = parameters.map((one) => [one.field, one.isPositional ? rest[positional.indexOf(one)] : given[one.name]]);
      return injectInto(context, name, { type, ...Object.fromEntries(values) }, given);
    },
  };
}

function argumentOf(parameter: FieldParameter): ArgumentSyntax {
  const { name, isRequired } = parameter;
  return { usage: isRequired ? `<${name}>` : `[${name}]`, help: helpOf(parameter), parse: parserOf(parameter) };
}

function optionOf(parameter: FieldParameter): OptionSyntax {
  const { name, unit, scope } = parameter;
  const flag = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
  return {
    help: helpOf(parameter),
    ...(scope === "pod" && { heading: podHeading }),
    ...(unit === "flag" ? { usage: flag } : { usage: `${flag} <${unit === "choice" ? "name" : unit}>`, parse: parserOf(parameter) }),
  };
}

function helpOf({ help, example }: FieldParameter): string {
  return example === undefined ? help : `${help}, e.g. ${example}`;
}

function parserOf(parameter: FieldParameter): Parser {
  return (text) => {
    const value = readParameter(parameter, text);
    if (value === undefined) throw new Error(`Must be ${expectationOf(parameter)}.`);
    return value;
  };
}

async function listFaults(context: LabContext, _: unknown, { all }: { all: boolean }): Promise<void> {
  const faults = await context.withLab((lab) => lab.faults({ includeEnded: all }));
  const rows = faults.map((one) => {
    const { id, fault, hits, injectedAtMs } = one;
    const effect = describeInjected(one);
    const losses = one.cut === undefined ? [] : describeLosses(one.cut);
    const times = all ? [new Date(injectedAtMs).toISOString(), endOf(one)] : [endOf(one)];
    return [
      id || "-",
      fault.type,
      fault.target,
      ...times,
      hits === undefined ? "-" : formatHits(fault.type, hits),
      [effect, ...describeCaveats(one), ...losses].join("; "),
    ];
  });
  const titles = ["ID", "TYPE", "TARGET", ...(all ? ["BEGAN", "END"] : ["ENDS"]), "HITS", "EFFECT"];
  context.stdout(rows.length === 0 ? "No faults\n" : formatTable(titles, rows));
}

function endOf({ injectedAtMs, durationMs, session, clearError, endedAtMs, endMessage }: ActiveFault): string {
  if (endedAtMs !== undefined) return `after ${((endedAtMs - injectedAtMs) / 1_000).toFixed(1)} s: ${endMessage}`;
  if (clearError !== undefined) return `retrying: ${clearError}`;
  if (durationMs !== undefined) return new Date(injectedAtMs + durationMs).toISOString();
  return session === undefined ? "when cleared" : "with its session";
}
