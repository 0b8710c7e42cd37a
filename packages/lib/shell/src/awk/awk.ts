// The awk command: runs a program's rules on each line.
import { linesOf, unescapeText, utility } from "../utilities/utility.js";
import { Compiler } from "./compiler.js";
import { isTrue, Machine } from "./machine.js";

export const awk = utility("F:v:", async (invocation) => {
  const { options, operands, stdout } = invocation;
  const [program, ...paths] = operands;
  if (program === undefined) throw new Error("missing program");
  const machine = new Machine(stdout);
  for (const assignment of [...(options.get("F") ?? []).map((text) => `FS=${text}`), ...(options.get("v") ?? [])]) {
    const [name = "", value = ""] = assignment.split(/=(.*)/s);
    machine.variables.set(name, unescapeText(value));
  }
  const rules = new Compiler(program, machine).rules();
  /** Returns true after `exit`. */
  const run = (phase: string): boolean => {
    machine.jump = undefined;
    for (const rule of rules) if (rule.phase === phase && machine.jump === undefined && isTrue(rule.pattern())) rule.action();
    return machine.jump === "exit";
  };
  let count = 0;
  if (!run("BEGIN") && rules.some(({ phase }) => phase !== "BEGIN"))
    for await (const line of linesOf(invocation, paths)) {
      machine.variables.set("NR", ++count);
      machine.setField(0, line);
      if (run("")) break;
    }
  run("END");
  return machine.exitCode;
});
