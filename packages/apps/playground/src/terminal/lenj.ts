// `lenj` for a virtual lab.
import { decodeBase64 } from "@lenj/base/bytes";
import { faultCommands } from "@lenj/lab-commands/faults";
import type { Command } from "@lenj/shell/process";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import { writeSnapshot } from "./etcd-snapshots.js";
import { inspectionCommands, labContextOf, readFile } from "./lenj-inspection.js";
import { runOnNode } from "./node-shell.js";
import type { Program, Subcommand } from "./program.js";

export interface LenjParts {
  readonly lab: VirtualLab;
  readonly kubectl: Command;
  /** The default namespace of `kubectl`. */
  readonly namespace: () => string;
  readonly learn: Command;
}

const alternatives = new Map(
  Object.entries({
    "up down": "Its cluster is always up. To start again, use New cluster.",
    "snapshot rewind fork": "Use the timeline to rewind, and Share to keep a state.",
    "dashboard playground": "This page is the dashboard.",
    experiment: "Use the Experiments view.",
    examples: "They are in ~/examples.",
    "kubeconfig env": "kubectl is already configured.",
    "doctor list scale token join check-operator envtest fixture completion": "It needs Lenj on your own host.",
  }).flatMap(([names, advice]) => names.split(" ").map((name) => [name, advice])),
);

const imageHelp = `Define an image whose container runs a JavaScript file, such as:

  let visits = 0;
  listen(8080, (request) => \`visit \${++visits} of \${request.path}\\n\`);

The file may use await, and these names: log, listen, fetch, sleep, env, args, files,
onTerminate, useCPU and useMemory.`;

export function createLenj({ lab, kubectl, namespace, learn }: LenjParts): Program {
  return {
    name: "lenj",
    description: "Inspect the playground's cluster, and inject faults.",
    errorPrefix: "lenj",
    alternatives,
    groups: {
      "Inspection:": inspectionCommands(lab, namespace),
      "Fault injection:": faultCommands.map(
        (command): Subcommand => ({
          ...command,
          run: (context, args, options) => command.run(labContextOf(lab, context, namespace), args, options),
        }),
      ),
      "Backups:": backupCommands(lab),
      "Other:": [
        { name: "learn", description: "start lessons and incidents, and check your work", delegate: learn },
        ...imageCommands(lab),
        {
          name: "shell",
          description: "run a shell or a command on a node",
          arguments: [{ usage: "<node>" }],
          delegate: (caller) => runOnNode(lab, caller),
        },
        { name: "kubectl", description: "run kubectl", delegate: kubectl },
      ],
    },
  };
}

function backupCommands({ user }: VirtualLab): Subcommand[] {
  return [
    {
      name: "store snapshot save",
      description: "save a backup of the store",
      arguments: [{ usage: "<file>" }],
      run: async (context, [file]: [string]) => writeSnapshot(context, file, await user.saveBackup()),
    },
    {
      name: "restore",
      description: "replace all API objects with those of a backup, and restart the lab",
      arguments: [{ usage: "<file>" }],
      async run(context, [file]: [string]) {
        try {
          await user.restoreBackup(decodeBase64(readFile(context, file)));
        } catch (error) {
          throw new Error(`Cannot restore ${file}: ${(error as Error).message}`, { cause: error });
        }
        context.stdout(`Restored ${file}\n`);
      },
    },
  ];
}

function imageCommands(lab: VirtualLab): Subcommand[] {
  return [
    {
      name: "image define",
      summary: "define your own image from a JavaScript file",
      description: imageHelp,
      arguments: [{ usage: "<name>", help: "such as counter:1" }, { usage: "<file>" }],
      run(context, [name, file]: [string, string]) {
        lab.images.define(name, readFile(context, file));
        context.stdout(`Defined ${name}\n`);
      },
    },
    {
      name: "image list",
      description: "list the images that pods can use",
      run: ({ stdout }) => stdout(`${lab.images.names().join("\n")}\n`),
    },
  ];
}
