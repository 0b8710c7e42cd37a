// `lenj dashboard` as a person has it: the command running in a terminal, and its address.
import { spawn } from "node:child_process";
import { eventually, lenjProgram, stop } from "./lab.js";

export interface Dashboard {
  readonly address: string;
  readonly close: () => Promise<void>;
}

/** Of the lab in `state`. */
export async function startDashboard(state: string, lenj: string = lenjProgram): Promise<Dashboard> {
  const program = spawn(process.execPath, [lenj, "--state", state, "dashboard"], { stdio: ["ignore", "pipe", "inherit"] });
  let said = "";
  program.stdout.on("data", (text: Buffer) => (said += text.toString()));
  const close = (): Promise<void> => stop(program, "SIGTERM");
  try {
    return { address: await eventually("the dashboard's address", async () => /http:\S+/.exec(said)?.[0]), close };
  } catch (error) {
    await close();
    throw error;
  }
}
