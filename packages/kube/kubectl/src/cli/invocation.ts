// One run of a subcommand: its command line, its API client, its output and the errors that did not stop it.

import { cut } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import type { RawTransport } from "@lenj/client/raw/transport";
import type { corev1 } from "@lenj/proto/k8s";
import type { Process } from "@lenj/shell/process";
import { Api, type Query } from "../api/api.js";
import { readFile } from "../api/documents.js";
import { discover, type ResourceType } from "../api/resource-types.js";
import { baseFormat, createPrinter, qualifiedName } from "../print/printer.js";
import type { CommandLine } from "./flags.js";
import type { Kubeconfig } from "./kubeconfig.js";

/** Listens until the signal aborts, and returns the local port. Port 0 selects a free one. */
export type ForwardPort = (request: {
  readonly pod: corev1.Pod;
  readonly localPort: number;
  readonly remotePort: number;
  readonly signal: AbortSignal;
  readonly onConnection: () => void;
  readonly onError: (reason: string) => void;
}) => number;

/** What outlives an invocation. */
export interface Session {
  readonly transport: RawTransport;
  readonly edit?: ((text: string, io: Process) => Promise<string>) | undefined;
  readonly forwardPort?: ForwardPort | undefined;
  readonly config: Kubeconfig;
  /** The result of the last discovery, for completion. */
  knownTypes?: readonly ResourceType[];
}

const fieldValidations = { strict: "Strict", true: "Strict", warn: "Warn", ignore: "Ignore", false: "Ignore" };

export class Invocation {
  readonly api: Api;
  readonly args: readonly string[];
  readonly context: string;
  /** `cp` takes it from an argument. */
  namespace: string;
  /** The value of -o, with the template of --template or of a file filled in. */
  readonly output: string;
  readonly dryRun: "client" | "server" | undefined;
  /** Printed at the end, with exit code 1. */
  readonly errors: unknown[] = [];
  /** Present if -o names a format for whole objects. */
  readonly printer: ((object: object) => string) | undefined;
  #types: readonly ResourceType[] | undefined;

  constructor(
    readonly session: Session,
    readonly io: Process,
    readonly flags: CommandLine,
    readonly manager: string,
    readonly path: readonly string[],
  ) {
    if (flags.has("record")) this.warn("Flag --record has been deprecated, --record will be removed in the future");
    this.args = flags.args;
    this.context = flags.text("context") ?? session.config.current;
    this.namespace = flags.text("namespace") ?? session.config.namespaceOf(this.context);
    const dryRun = flags.all("dry-run").at(-1) ?? "none";
    if (dryRun !== "none" && dryRun !== "client" && dryRun !== "server")
      throw new Error(`Invalid dry-run value (${dryRun}). Must be "none", "server", or "client".`);
    this.dryRun = dryRun === "none" ? undefined : dryRun;
    const [format, template = flags.text("template")] = cut(flags.text("output") ?? "", "=");
    this.output =
      template === undefined
        ? format
        : `${baseFormat(format) || "go-template"}=${format.endsWith("-file") ? readFile(io, template) : template}`;
    this.printer = createPrinter(this.output, flags.is("show-managed-fields"));
    const problem = session.config.problemOf(this.context);
    this.api = new Api(problem === undefined ? session.transport : { request: () => Promise.reject(new Error(problem)) }, io, flags);
  }

  async types(): Promise<readonly ResourceType[]> {
    return (this.session.knownTypes = this.#types ??= await discover((path, accept) => this.api.json("GET", path, { accept })));
  }

  /** With --record, annotates the object with the command line. */
  record(object: KubeObject): void {
    if (!this.flags.is("record")) return;
    const cause = ["kubectl", ...this.path, ...this.args, ...this.flags.format()].join(" ");
    object.metadata = { ...object.metadata, annotations: { ...object.metadata?.annotations, "kubernetes.io/change-cause": cause } };
  }

  get hasManifests(): boolean {
    return this.flags.has("filename") || this.flags.has("kustomize");
  }

  /** Undefined with --all-namespaces. */
  get scope(): string | undefined {
    return this.flags.is("all-namespaces") ? undefined : this.namespace;
  }

  get writeQuery(): Query {
    return { fieldManager: this.flags.text("field-manager") ?? this.manager, dryRun: this.dryRun && "All" };
  }

  /** For writes of objects that the user wrote. */
  get manifestQuery(): Query {
    const validate = this.flags.choice("validate", ["strict", "warn", "ignore", "true", "false"]) ?? "strict";
    return { ...this.writeQuery, fieldValidation: fieldValidations[validate] };
  }

  get dryRunSuffix(): string {
    return { client: " (dry run)", server: " (server dry run)", none: "" }[this.dryRun ?? "none"];
  }

  print(line: string): void {
    this.io.stdout(`${line}\n`);
  }

  warn(line: string): void {
    this.io.stderr(`${line}\n`);
  }

  /** Prints "deployment.apps/web created", or the object if -o is given. */
  report(object: KubeObject, operation: string): void {
    this.io.stdout(this.printer?.(object) ?? `${qualifiedName(object)} ${operation}${this.dryRunSuffix}\n`);
  }

  reportNothingFound(isNamespaced = true): void {
    this.warn(isNamespaced && this.scope !== undefined ? `No resources found in ${this.scope} namespace.` : "No resources found");
  }

  /** Visits the items in order. A failure is recorded and does not stop the others. */
  async each<T>(items: readonly T[], visit: (item: T) => Promise<unknown> | void): Promise<void> {
    for (const item of items) {
      try {
        await visit(item);
      } catch (error) {
        this.io.signal.throwIfAborted();
        this.errors.push(error);
      }
    }
  }
}
