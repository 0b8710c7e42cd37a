import { messageOf } from "@lenj/base";
import { lenjVersion } from "@lenj/base/installation";
import { Command, InvalidArgumentError, type ParseOptionsResult } from "commander";
import type { CreateOptions } from "../actions/kind-create.js";
import type { Log } from "../kind/drivers/clusters.js";

/** The release of kind whose command line this is. */
const kindVersion = "0.33.0";
const describeVersion = (): string =>
  `kind v${kindVersion} Lenj/${lenjVersion()} ${process.platform}/${process.arch.replace("x64", "amd64")}`;

interface Flags extends CreateOptions {
  readonly internal?: boolean;
  readonly docker?: boolean;
  readonly all?: boolean;
  readonly allClusters?: boolean;
  readonly nodes?: readonly string[];
}

const takesValue = /^(-[nv]|--(name|verbosity|config|image|kubeconfig|wait|nodes))$/;

/** kind's flags also take the forms -n=NAME and --retain=true, and may come before their subcommand. */
class GoCommand extends Command {
  override parseOptions(args: string[]): ParseOptionsResult {
    const respell = (arg: string): string[] => {
      const [, flag = "", value = ""] = /^(--(?:retain|internal|all|all-clusters|quiet)|-[a-zA-Z])=(.*)$/s.exec(arg) ?? [];
      if (flag === "") return [arg];
      if (["-n", "-v"].includes(flag)) return [flag, value];
      return /^(1|t|true)$/i.test(value) ? [flag] : /^(0|f|false)$/i.test(value) ? [] : [arg];
    };
    const words = args.flatMap(respell);
    const isFlag = (word: string, at: number): boolean => word.startsWith("-") || takesValue.test(words[at - 1] ?? "");
    return super.parseOptions([...words.filter((word, at) => !isFlag(word, at)), ...words.filter(isFlag)]);
  }
}

function checkDuration(text: string): string {
  if (!/^(0|(\d*\.?\d+(ns|us|µs|ms|s|m|h))+)$/.test(text)) throw new InvalidArgumentError("Must be a duration with a unit, such as 60s.");
  return text;
}

export function addKind(program: Command): void {
  const kind = new GoCommand("kind")
    .summary("stand in for the kind command")
    .description("The command line of kind, for labs that look like its clusters. A cluster NAME is also the lab `lenj --name kind-NAME`.")
    .version(`kind version ${kindVersion}`, "--version", "print the release of kind that this command follows")
    .option("-v, --verbosity <level>", "accepted for kind's scripts; the output stays the same")
    .option("-q, --quiet", "print only warnings and errors");
  program.addCommand(kind);
  const isQuiet = (): boolean => kind.opts()["quiet"] === true;
  const log: Log = (text, level) => {
    if (level === "warning") process.stderr.write(`WARNING: ${text}\n`);
    else if (!isQuiet()) process.stderr.write(`${text}\n`);
  };
  const givenName = ({ name }: Flags): string | undefined => name ?? (process.env["KIND_CLUSTER_NAME"] || undefined);
  const nameOf = (flags: Flags): string => givenName(flags) || "kind";
  const failing = (what: string) => (cause: unknown) => Promise.reject(new Error(`${what}: ${messageOf(cause)}`, { cause }));
  const add = (parent: Command, usage: string, description: string, act: (flags: Flags, args: string[]) => unknown): Command =>
    parent
      .command(usage)
      .description(description)
      .action(async function (this: Command) {
        try {
          if ((program.opts()["name"] ?? program.opts()["state"]) !== undefined)
            throw new Error("select the cluster after `kind`, as in `lenj kind get nodes --name NAME`");
          await act(this.opts(), this.args);
        } catch (error) {
          process.stderr.write(`ERROR: ${messageOf(error)}\n`);
          process.exitCode = 1;
        }
      });
  const name = ["-n, --name <name>", "name of the cluster (default: $KIND_CLUSTER_NAME, or kind)"] as const;
  const kubeconfig = ["--kubeconfig <file>", "file to change, instead of $KUBECONFIG or ~/.kube/config"] as const;
  const internal = ["--internal", "name the address at which pods of all kind clusters reach the API server"] as const;
  const nodes = [
    "--nodes <names>",
    "nodes that get the image (default: all)",
    (text: string, before: string[] = []) => [...before, ...text.split(",")],
  ] as const;
  const [lifecycle, reading, loading] = [
    () => import("../actions/kind-create.js"),
    () => import("../actions/kind-get.js"),
    () => import("../actions/kind-load.js"),
  ];

  add(
    kind,
    "install <directory>",
    "write an executable named kind that runs `lenj kind`; it overwrites no other file",
    async (flags, [path = ""]) => (await import("../actions/kind-install.js")).install(path, flags.docker === true),
  ).option("--docker", "also write an executable named docker that serves the nodes and their network, and runs Docker for the rest");

  const up = program.commands.find((command) => command.name() === "up") as Command;
  add(kind.command("create").description("create a cluster"), "cluster", "create a cluster, and wait until it is ready", async (flags) =>
    (await lifecycle()).createCluster({ ...flags, name: givenName(flags) }, up, log).catch(failing("failed to create cluster")),
  )
    .option(name[0], "name of the cluster (default: $KIND_CLUSTER_NAME, the file's name, or kind)")
    .option("--config <file>", "kind configuration, or - for standard input")
    .option("--image <image>", "node image, whose tag selects the Kubernetes version, such as kindest/node:v1.34.0")
    .option(...kubeconfig)
    .option("--retain", "keep the cluster and its logs if it fails to start")
    .option("--wait <duration>", "accepted for kind's scripts; the command always waits", checkDuration);

  const deletion = kind.command("delete").description("delete clusters");
  add(deletion, "cluster", "delete a cluster, if it exists, and its kubeconfig entries", async (flags) => {
    log(`Deleting cluster "${nameOf(flags)}" ...`);
    await (await lifecycle())
      .deleteCluster(nameOf(flags), flags.kubeconfig, log)
      .catch(failing(`failed to delete cluster "${nameOf(flags)}"`));
  })
    .option(...name)
    .option(...kubeconfig);
  add(deletion, "clusters [names...]", "delete several clusters", async (flags, names) => {
    if (!flags.all && names.length === 0) throw new Error("no cluster names provided");
    await (await lifecycle()).deleteClusters(flags.all ? undefined : names, flags.kubeconfig, log);
  })
    .option("-A, --all", "delete all clusters")
    .option(...kubeconfig);

  const get = kind.command("get").description("print clusters, nodes or a kubeconfig");
  add(get, "clusters", "list the clusters", async () => (await reading()).getClusters(log));
  add(get, "nodes", "list the nodes of a cluster", async (flags) =>
    (await reading()).getNodes(flags.allClusters ? undefined : nameOf(flags), log),
  )
    .option(...name)
    .option("-A, --all-clusters", "list the nodes of all clusters");
  add(get, "kubeconfig", "print a cluster's kubeconfig", async (flags) =>
    (await reading()).getKubeconfig(nameOf(flags), !!flags.internal, log),
  )
    .option(...name)
    .option(...internal);

  const exporting = kind.command("export").description("write a cluster's kubeconfig or logs");
  add(exporting, "kubeconfig", "add a cluster to your kubeconfig, and switch to its context", async (flags) =>
    (await reading()).exportToKubeconfig(nameOf(flags), flags.kubeconfig, !!flags.internal, log),
  )
    .option(...name)
    .option(...kubeconfig)
    .option(...internal);
  add(
    exporting,
    "logs [directory]",
    "copy the logs of pods and components to a directory (default: a temporary one)",
    async (flags, [path]) => (await reading()).exportLogs(nameOf(flags), path, describeVersion(), log),
  ).option(...name);

  const load = kind.command("load").description("load images for a cluster's nodes");
  add(load, "docker-image <images...>", "load images from Docker or Podman", async (flags, images) =>
    (await loading()).loadImages(images, { ...flags, name: nameOf(flags) }, log),
  )
    .option(...name)
    .option(...nodes);
  add(load, "image-archive <archives...>", "load the images of `docker save` or OCI archives", async (flags, archives) =>
    (await loading()).loadArchives(archives, { ...flags, name: nameOf(flags) }, log),
  )
    .option(...name)
    .option(...nodes);

  add(
    kind,
    "connect [names...]",
    "route pods and Services between clusters with different subnets (default: all clusters); kind has no such command",
    async (_, names) => (await import("../actions/kind-connect.js")).connect(names, log),
  );

  add(kind, "version", "print the versions of kind's command line and of Lenj", () =>
    process.stdout.write(`${isQuiet() ? kindVersion : describeVersion()}\n`),
  );
}
