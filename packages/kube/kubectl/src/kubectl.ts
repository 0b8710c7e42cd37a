// kubectl as a shell command. It reaches the cluster only through a RawTransport, and waits only on the clock of its process.

import { cut } from "@lenj/base";
import type { RawTransport } from "@lenj/client/raw/transport";
import type { Command, Process } from "@lenj/shell/process";
import { complete } from "./cli/complete.js";
import { formatErrors, quote, UsageError, unsupported } from "./cli/errors.js";
import { CommandLine } from "./cli/flags.js";
import { formatHelp, nextWords } from "./cli/help.js";
import { Invocation, type Session } from "./cli/invocation.js";
import { type Connection, defaultConnection, Kubeconfig } from "./cli/kubeconfig.js";
import { openKubeconfig } from "./cli/kubeconfig-file.js";
import { type Route, route } from "./cli/route.js";
import { globalFlags, outputFormatsOf, type Subcommand } from "./cli/subcommand.js";
import { unknownCommand } from "./cli/unknown-command.js";
import { baseFormat } from "./print/printer.js";
import { subcommands } from "./subcommands/index.js";

export interface KubectlOptions {
  readonly transport: RawTransport;
  /** The initial namespace, which `kubectl config set-context` changes. Default "default". */
  readonly namespace?: string;
  /** The initial entries of the kubeconfig. Default: the context "lenj" of the user "admin". */
  readonly connection?: Connection;
  /** Shows the text in an editor, and resolves with the saved text. Default: `kubectl edit` fails. */
  readonly edit?: Session["edit"];
  /** Default: `kubectl port-forward` fails. */
  readonly forwardPort?: Session["forwardPort"];
}

export interface Kubectl extends Command {
  /** The one in memory, which `kubectl config` changes. */
  readonly config: Kubeconfig;
  /** The default namespace. */
  namespace(): string;
  /** Candidates for the last of the words after "kubectl". Reads types and names through `transport`, by default the command's own. */
  complete(words: readonly string[], transport?: RawTransport): Promise<string[]>;
}

export function createKubectl({
  transport,
  edit,
  forwardPort,
  connection = defaultConnection,
  namespace = "default",
}: KubectlOptions): Kubectl {
  const session: Session = { transport, edit, forwardPort, config: new Kubeconfig(connection, namespace) };
  return Object.assign((io: Process) => run(session, io), {
    config: session.config,
    namespace: () => session.config.namespaceOf(),
    complete: (words: readonly string[], source = transport) => complete(subcommands, { ...session, transport: source }, words),
  });
}

async function run(session: Session, io: Process): Promise<number> {
  const found = route(subcommands, io.args[0] === "help" ? [...io.args.slice(1), "--help"] : io.args);
  // Ends the watches and log streams that are still open when the command returns.
  const lifetime = new AbortController();
  const interrupt = (): void => lifetime.abort(io.signal.reason);
  io.signal.throwIfAborted();
  io.signal.addEventListener("abort", interrupt);
  let errors: unknown[] = [];
  try {
    const { command, flags } = parse(found);
    if (command === undefined) {
      io.stdout(formatHelp(subcommands, found.path));
      return 0;
    }
    const file = openKubeconfig(session.config.connection, io, flags.text("kubeconfig"), found.path[0] === "config");
    const call = new Invocation(
      file ? { ...session, config: file.config } : session,
      { ...io, signal: lifetime.signal },
      flags,
      command.manager ?? `kubectl-${found.path[0]}`,
      found.path,
    );
    errors = call.errors;
    const code = await command.run(call);
    file?.save();
    if (errors.length === 0) return typeof code === "number" ? code : 0;
  } catch (error) {
    io.signal.throwIfAborted();
    errors.push(error);
  } finally {
    io.signal.removeEventListener("abort", interrupt);
    lifetime.abort();
  }
  io.stderr(formatErrors(errors, ["kubectl", ...found.path].join(" ")).replace(/\n?$/, "\n"));
  return found.command?.failureCode ?? 1;
}

/** Returns no command if the line asks for help. */
function parse({ path, command, rest, operand }: Route): { command?: Subcommand; flags: CommandLine } {
  const name = ["kubectl", ...path].join(" ");
  const known = nextWords(subcommands, path);
  if (operand !== undefined && known.length > 0) throw unknownCommand(path, operand, known);
  const table = { ...globalFlags, ...command?.flags };
  const flags = new CommandLine(rest, table, name);
  if (command === undefined || flags.is("help")) return { flags };
  if (!command.usage?.includes("-- ")) flags.args.push(...flags.trailing.splice(0));
  if (command.usage === undefined && flags.args.length > 0) throw new UsageError(`Unexpected args: [${flags.args.join(" ")}]`);
  const [format] = cut(flags.text("output") ?? "", "=");
  if (format !== "" && !outputFormatsOf(table).includes(baseFormat(format)))
    throw unsupported(`the output format ${quote(format)} for this command`, `Use one of: ${outputFormatsOf(table).join(", ")}.`);
  return { command, flags };
}
