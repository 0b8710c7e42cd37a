// The commands that inject, list and clear faults. There is one command for each descriptor of @lenj/faults.
import {
  expectationOf,
  type FaultType,
  type FieldParameter,
  faultDescriptors,
  faultTypes,
  isLasting,
  parametersOf,
  scopesOf,
} from "@lenj/faults";
import { readParameter } from "@lenj/lab/api/fault-text";
import { type Command, InvalidArgumentError } from "commander";
import { parseMilliseconds } from "../arguments.js";
import type { ProgramContext } from "./context.js";
import { addDeprecatedFaults } from "./deprecated-faults.js";
import { addPodOptions, podOptionsHeading } from "./pod-options.js";

const actions = () => import("../actions/faults.js");

export function addFaults(program: Command, context: ProgramContext): void {
  for (const type of faultTypes) addFault(program, context, type);

  program
    .command("faults")
    .description("list the faults that are in effect")
    .action(async () => (await actions()).listFaults(context));

  program
    .command("clear [id...]")
    .description("end faults by the IDs that `lenj faults` shows")
    .option("--all", "end all faults", false)
    .action(async (ids: string[], { all }: { all: boolean }) => {
      if (all === ids.length > 0) throw new Error("Give either the IDs of faults or --all. `lenj faults` lists them.");
      await context.change(async (lab) => {
        const changes = await lab.clear(all ? {} : { ids });
        return changes.length > 0 ? changes : { subject: "lab", text: "has no faults" };
      });
    });

  for (const [verb, description] of [
    ["resume", "resume a paused process, node or pod"],
    ["start", "start a process or pod that is held or stopped"],
    ["replace", "replace a store member whose disk is lost or damaged by a new member with an empty disk"],
  ] as const) {
    program
      .command(`${verb} <process>`)
      .description(description)
      .action((name: string) => context.change((lab) => lab[verb](name)));
  }

  program
    .command("power <state> <node>")
    .description("power a node on, or off like `lenj power-off`")
    .option("--graceful", faultDescriptors["power-off"].parameters.graceful.help, false)
    .option("--for <duration>", "power it on again after this time", parseMilliseconds)
    .action(async (to: string, target: string, options: { graceful: boolean; for?: number }) => {
      if (to === "on") return context.change((lab) => lab.powerOn(target));
      if (to !== "off") throw new Error(`Unknown power state ${JSON.stringify(to)}: must be on or off`);
      await (await actions()).injectFault(context, { type: "power-off", target, graceful: options.graceful }, options.for);
    });

  addDeprecatedFaults(program, context);
}

function addFault(program: Command, context: ProgramContext, type: FaultType): void {
  const { summary, target } = faultDescriptors[type];
  const parameters = parametersOf(type);
  const positional = parameters.filter(({ isPositional }) => isPositional);
  const scopes = scopesOf(type);
  const forms = { lab: `a ${target}`, pod: 'pod/NAME, or "pods" with a selector', "service account": "serviceaccount/NAME" };
  // Shell completion goes by the names of the arguments.
  const command = program
    .command(type)
    .description(summary)
    .argument(`<${target.split(" or ")[0]?.replace(" ", "")}>`, `the target: ${scopes.map((scope) => forms[scope]).join(", ")}`);
  for (const parameter of parameters) {
    const { name, unit, isRequired, example } = parameter;
    const help = example === undefined ? parameter.help : `${parameter.help}, e.g. ${example}`;
    const flag = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    command.optionsGroup(parameter.scope === "pod" ? podOptionsHeading : "Options:");
    if (parameter.isPositional) command.argument(isRequired ? `<${name}>` : `[${name}]`, help, parserOf(parameter));
    else if (unit === "flag") command.option(flag, help);
    else command.option(`${flag} <${unit === "choice" ? "name" : unit}>`, help, parserOf(parameter));
    // A negative offset looks like an option.
    if (unit === "offset") command.allowUnknownOption();
  }
  command.optionsGroup("Options:");
  if (isLasting({ type, target: "", hold: true } as never))
    command.option("--for <duration>", "clear the fault after this time", parseMilliseconds);
  if (scopes.some((scope) => scope !== "lab")) command.option("-n, --namespace <name>", 'namespace of the target (default "default")');
  if (scopes.includes("pod"))
    addPodOptions(
      command,
      parameters.some(({ field }) => field === "from"),
    );
  command.action(async (name: string, ...rest: unknown[]) => {
    const options = command.opts<Record<string, unknown> & { for?: number }>();
    const values = parameters.map((one) => [one.field, one.isPositional ? rest[positional.indexOf(one)] : options[one.name]]);
    await (await import("../actions/pod-faults.js")).injectInto(context, name, { type, ...Object.fromEntries(values) }, options);
  });
}

const parserOf = (parameter: FieldParameter) => (text: string) => {
  const value = readParameter(parameter, text);
  if (value === undefined) throw new InvalidArgumentError(`Must be ${expectationOf(parameter)}.`);
  return value;
};
