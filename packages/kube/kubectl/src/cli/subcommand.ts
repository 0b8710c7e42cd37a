// What a subcommand declares, and the flags that several of them share.
import type { FlagTable } from "./flags.js";
import type { Invocation } from "./invocation.js";

export interface Subcommand {
  /** "get" or "rollout status". */
  readonly name: string;
  /** Other spellings of the last word. */
  readonly aliases?: readonly string[];
  /** Other spellings of the word before the last. */
  readonly groupAliases?: readonly string[];
  /** The arguments. Completion follows the first placeholder: TYPE, POD or NODE. Without a usage, arguments are refused. */
  readonly usage?: string;
  readonly summary: string;
  readonly flags?: FlagTable;
  /** The default field manager. Default: "kubectl-" and the first word of the name. */
  readonly manager?: string;
  /** The exit code after an error. Default: 1. */
  readonly failureCode?: number;
  /** May return an exit code. */
  run(call: Invocation): Promise<number | void> | void;
}

export const noEffect = "accepted, but has no effect";

export const globalFlags = {
  "--kubeconfig=FILE": "kubeconfig file (default: the one in memory)",
  "-n, --namespace=NAMESPACE": "namespace of the request",
  "--context=NAME": "context of the kubeconfig (default: the current one)",
  "--as=USER": "impersonate a user, or system:serviceaccount:NAMESPACE:NAME",
  "--as-group=GROUP": "impersonate a group; repeatable",
  "--request-timeout=DURATION": "give up on a request after this time (default: never)",
  "-v, --v=N": "from 6 on, log each request",
  "-h, --help": "show the command's help",
};

export const fileFlags = {
  "-f, --filename=FILE": "manifest file or directory, or - for standard input; repeatable",
  "-k, --kustomize=DIRECTORY": "directory with a kustomization.yaml",
  "-R, --recursive": "also read the subdirectories of -f",
};

export const selectorFlag = { "-l, --selector=SELECTOR": "label selector, such as app=web,tier!=db" };
export const fieldSelectorFlag = { "--field-selector=SELECTOR": "field selector, such as status.phase=Running" };
export const allNamespacesFlag = { "-A, --all-namespaces": "use all namespaces" };
export const noHeadersFlag = { "--no-headers": "omit the header row" };
export const selectionFlags = { ...fileFlags, ...selectorFlag, "--all": "select all objects of the type" };
export const dryRunFlag = { "--dry-run[=client]": "change nothing: client skips the request, server sends it without storing the result" };

export const outputFlags = {
  "-o, --output=FORMAT": "yaml, json, name, jsonpath=TEMPLATE or go-template=TEMPLATE",
  "--template=TEMPLATE": "same as -o go-template=TEMPLATE",
  "--show-managed-fields": "keep managedFields in YAML and JSON output",
};

/** A command accepts the formats that the help of its -o flag lists. */
export function outputFormatsOf(flags: FlagTable): string[] {
  return flags["-o, --output=FORMAT"]?.split(/, | or /).map((format) => format.replace(/=.*/, "")) ?? [];
}

export const writeFlags = { ...outputFlags, ...dryRunFlag, "--field-manager=NAME": "manager that owns the written fields" };
export const saveConfigFlag = { "--save-config": "record the manifest for a later kubectl apply" };
export const recordFlag = { "--record": "deprecated: store the command line in the annotation kubernetes.io/change-cause" };
export const manifestFlags = {
  ...recordFlag,
  ...fileFlags,
  ...writeFlags,
  "--validate[=strict]": "how to treat unknown fields: strict (default), warn or ignore",
};
