// A virtual lab with a student's two terminals, files and dashboard commands.
//
// S1. `receive` is the only way in which a page changes the session. The same inputs at the same steps give the same trace.
// S2. No code of the user's is compiled unless `allowsCode` is set. The check is at the compiler, because a script can hide code.
// S3. A checkpoint has everything that the user has made, or there is none. Taking it changes nothing.
import { attempt, messageOf, SeededRandom } from "@lenj/base";
import type { LearnHost } from "@lenj/course/host";
import { createLearn } from "@lenj/course/learn";
import type { Reply } from "@lenj/dashboard/protocol/calls";
import { execInPod } from "@lenj/dashboard/protocol/commands";
import { Dispatcher } from "@lenj/dashboard/protocol/dispatcher";
import { createCommandHandlers } from "@lenj/dashboard/service/commands";
import type { RunState } from "@lenj/experiments/submitted/runs";
import { createVirtualRuns } from "@lenj/experiments/submitted/virtual";
import type { KubeconfigContents } from "@lenj/kubectl/cli/kubeconfig";
import { createKubectl, type Kubectl } from "@lenj/kubectl/kubectl";
import { type FileTree, resolvePath } from "@lenj/shell/files";
import type { Command, Process } from "@lenj/shell/process";
import { Shell } from "@lenj/shell/shell";
import { terminalCommands } from "@lenj/shell/terminal-commands";
import type { LabCheckpoint } from "@lenj/virtual-lab/checkpoint/checkpoint";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import { startVirtualLab } from "@lenj/virtual-lab/virtual-lab";
import type { Input, TerminalId } from "../replay/recording.js";
import { bashHabits, explainingSystemObjects } from "../terminal/bash-habits.js";
import { Editor, type EditRequest } from "../terminal/editor.js";
import { etcdutl } from "../terminal/etcd-snapshots.js";
import { createEtcdctl, storeMembers, withFlagsLast } from "../terminal/etcdctl.js";
import { greeting, help } from "../terminal/help.js";
import { printHistory } from "../terminal/history.js";
import { ImageNotices } from "../terminal/image-notices.js";
import { createLenj } from "../terminal/lenj.js";
import { createSSH, runOnNode, sudo } from "../terminal/node-shell.js";
import { createOpenSSL } from "../terminal/openssl.js";
import { forwardPortIn } from "../terminal/port-forward.js";
import { type Program, runProgram } from "../terminal/program.js";
import { clearScreen, type SavedTerminal, secondTerminalEnv, Terminal, terminalOf } from "../terminal/terminal.js";
import { type Content, HomeFiles, home, type Texts } from "./home.js";
import { restartNotice } from "./restart-notice.js";

export interface SessionOptions {
  readonly seed: number;
  readonly content: Content;
  /** The user's files at the start, by their absolute path. */
  readonly files?: Texts | undefined;
  /** Whether containers may run the user's JavaScript. Default: true. */
  readonly allowsCode?: boolean;
  /** Continues a session that had the same options, in the same build of Lenj. */
  readonly checkpoint?: SessionCheckpoint;
}

/** Plain data, for a structured clone. */
export interface SessionCheckpoint {
  readonly lab: LabCheckpoint;
  readonly originMs: number;
  readonly files: FileTree;
  readonly terminals: Readonly<Record<TerminalId, SavedTerminal>>;
  readonly kubeconfig: KubeconfigContents;
  readonly learnState: string;
  readonly editor: { readonly request: EditRequest | undefined; readonly lastId: number };
  readonly silencedImages: readonly string[];
  readonly experiment: RunState | undefined;
  readonly refusedCode: string | undefined;
}

export interface ScriptResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
  /** Both streams, in the order of writing. */
  readonly output: string;
}

/** Resolves when the nodes are Ready. */
export async function startSession(options: SessionOptions): Promise<Session> {
  const { seed, checkpoint, allowsCode } = options;
  // Restored containers run before the session exists.
  const beforeCompile = allowsCode === false ? refuseCode : undefined;
  return new Session(await startVirtualLab({ seed, checkpoint: checkpoint?.lab, beforeCompile }), options);
}

function refuseCode(): never {
  throw new Error("this session came from a link, and you have not allowed it to run JavaScript");
}

const print =
  (text: string): Command =>
  ({ stdout }) => {
    stdout(text);
    return 0;
  };

export class Session {
  readonly seed: number;
  /** The time at which the nodes were first Ready. */
  readonly originMs: number;
  readonly files: HomeFiles;
  readonly editor = new Editor();
  /** Each has its own shell. They share the files and kubectl's namespace. */
  readonly terminals: Readonly<Record<TerminalId, Terminal>>;
  readonly programs: readonly Program[];
  readonly commands: Readonly<Record<string, Command>>;
  readonly learnHost: LearnHost;
  readonly experiments: ReturnType<typeof createVirtualRuns>;
  kubectl: Kubectl;
  /** A lesson is being set up or reset, which nobody needs to watch in real time. */
  isPreparing = false;
  refusedCode: string | undefined;
  /** Receives the replies to the dashboard's commands. */
  onReply: ((reply: Reply) => void) | undefined;
  readonly #dashboard: Dispatcher;
  readonly #imageNotices: ImageNotices;

  constructor(
    readonly lab: VirtualLab,
    readonly options: SessionOptions,
  ) {
    const { user, clock } = lab;
    const { examples } = options.content;
    if (options.allowsCode === false) lab.images.beforeCompile = (source) => this.#refuseCode(source);
    const { checkpoint } = options;
    this.seed = options.seed;
    this.originMs = checkpoint?.originMs ?? clock.monotonicMs();
    // A restored session must not repeat the keys and values that it has drawn before.
    const randomSeed = options.seed + (checkpoint?.lab.steps ?? 0);
    this.files = new HomeFiles(examples);
    for (const [path, text] of Object.entries(options.files ?? {})) attempt(() => this.files.save(path, text));
    this.#imageNotices = new ImageNotices(lab, (text) => this.terminal.notify(text));
    this.kubectl = this.#kubectlIn("default");
    const kubectl = explainingSystemObjects((process) => this.kubectl(process));
    const lenj = createLenj({
      lab,
      kubectl,
      namespace: () => this.kubectl.namespace(),
      learn: (process) => this.#learn(process),
    });
    const etcdctl = createEtcdctl((endpoints) => user.etcd(endpoints), user.saveBackup);
    const onFirstNode =
      (name: string): Command =>
      (process) =>
        runOnNode(lab, { ...process, args: ["node-1", name, ...process.args] });
    this.programs = [lenj, etcdctl, etcdutl];
    this.learnHost = this.#createLearnHost((process) => runProgram(lenj, process), randomSeed);
    this.commands = {
      ...terminalCommands,
      ...bashHabits,
      ...Object.fromEntries(["edit", "vi", "vim", "nano"].map((name) => [name, this.editor.command])),
      kubectl,
      lenj: this.learnHost.lenj,
      etcdctl: (process) => runProgram(etcdctl, { ...process, args: withFlagsLast(process.args) }),
      etcdutl: (process) => runProgram(etcdutl, { ...process, args: withFlagsLast(process.args) }),
      ...Object.fromEntries(["curl", "wget", "systemctl", "journalctl", "crictl"].map((name) => [name, onFirstNode(name)])),
      sudo,
      ssh: createSSH(lab),
      openssl: createOpenSSL(new SeededRandom(~randomSeed)),
      help: print(help),
      history: (call) => printHistory(this.terminals[terminalOf(call.env)].history, call),
      clear: print(clearScreen),
    };
    const shellWith = (env: Readonly<Record<string, string>>): Shell =>
      new Shell({ files: this.files, commands: this.commands, clock, cwd: home, env: { HOME: home, HOSTNAME: "playground", ...env } });
    this.terminals = { 1: new Terminal(shellWith({}), greeting), 2: new Terminal(shellWith(secondTerminalEnv), "") };
    this.experiments = createVirtualRuns(
      lab,
      Object.fromEntries(Object.entries(examples).map(([path, text]) => [path.replace("examples/", ""), text])),
    );
    const openStores = () => storeMembers.map(({ name, endpoint }) => ({ name, client: user.etcd([endpoint]) }));
    this.#dashboard = new Dispatcher(createCommandHandlers({ ...user, clock, openStores, experiments: this.experiments }), (reply) =>
      this.onReply?.(reply),
    );
    if (checkpoint !== undefined) this.#restore(checkpoint);
  }

  /** The first terminal, in which buttons run their commands. */
  get terminal(): Terminal {
    return this.terminals[1];
  }

  get cwd(): string {
    return this.terminal.shell.cwd;
  }

  /** Call it only between two runs of the lab. An input that cannot be applied is reported in the terminal. */
  receive(input: Input): void {
    try {
      if (input.type === "dashboard") this.#dashboard.receive(input.request);
      else if (input.type === "save") this.#save(resolvePath(this.cwd, input.path), input.text);
      // The editor's Cancel names no terminal, and means the command that waits for it.
      else if (input.type === "interrupt") this.terminals[input.terminal ?? this.editor.request?.terminal ?? 1].receive(input);
      else this.terminals[input.terminal ?? 1].receive(input);
    } catch (error) {
      this.terminal.write(`\n${input.type}: ${messageOf(error)}\n`);
    }
  }

  /** Runs a script to its end, and virtual time with it. It is not recorded. Rejects after `timeoutMs` of virtual time (default: 10 minutes). */
  async run(script: string, { timeoutMs }: { readonly timeoutMs?: number } = {}): Promise<ScriptResult> {
    const texts = { stdout: "", stderr: "", output: "" };
    const writerOf = (stream: "stdout" | "stderr") => (text: string) => {
      texts[stream] += text;
      texts.output += text;
    };
    const stop = new AbortController();
    try {
      const running = this.terminal.shell.run(script, { stdout: writerOf("stdout"), stderr: writerOf("stderr"), signal: stop.signal });
      return { exitCode: await this.lab.finish(running, timeoutMs), ...texts };
    } catch (error) {
      stop.abort();
      throw new Error(`${messageOf(error)}\n$ ${script}\n${texts.output}`, { cause: error });
    }
  }

  /** Call it only between two runs of the lab. Undefined while something runs or is broken that a restart would not bring back. */
  checkpoint(): SessionCheckpoint | undefined {
    const experiment = this.experiments.observe();
    // A terminal of the dashboard does not outlive its page anyway.
    if (experiment?.isActive || this.#dashboard.runningNames.some((name) => name !== execInPod.name)) return undefined;
    const [first, second] = [this.terminals[1].save(), this.terminals[2].save()];
    const lab = first && second && this.lab.checkpoint();
    if (first === undefined || second === undefined || lab === undefined) return undefined;
    return {
      lab,
      originMs: this.originMs,
      files: this.files.copyTree(),
      terminals: { 1: first, 2: second },
      kubeconfig: this.kubectl.config.copyContents(),
      learnState: this.learnHost.state.read(),
      editor: { request: this.editor.request, lastId: this.editor.lastId },
      silencedImages: [...this.#imageNotices.silenced],
      experiment,
      refusedCode: this.refusedCode,
    };
  }

  async close(): Promise<void> {
    for (const terminal of Object.values(this.terminals)) terminal.receive({ type: "interrupt" });
    this.#dashboard.close();
    await this.lab.close();
  }

  #restore(saved: SessionCheckpoint): void {
    this.files.replaceTree(saved.files);
    this.kubectl.config.replaceContents(saved.kubeconfig);
    this.learnHost.state.write(saved.learnState);
    Object.assign(this.editor, saved.editor);
    for (const image of saved.silencedImages) this.#imageNotices.silenced.add(image);
    if (saved.experiment !== undefined) this.experiments.restore(saved.experiment);
    this.refusedCode = saved.refusedCode;
    this.terminals[1].restore(saved.terminals[1], restartNotice);
    this.terminals[2].restore(saved.terminals[2], "");
  }

  #save(path: string, text: string): void {
    this.files.save(path, text);
    this.editor.onSaved(path, text);
  }

  #kubectlIn(namespace: string, transport = this.lab.user.transport): Kubectl {
    return createKubectl({
      transport,
      namespace,
      edit: this.editor.editText,
      forwardPort: forwardPortIn(this.lab),
    });
  }

  #refuseCode(source: string): never {
    this.refusedCode ??= source;
    return refuseCode();
  }

  async #learn(process: Process): Promise<number> {
    this.isPreparing = ["start", "reset", "test"].includes(process.args[0] ?? "");
    try {
      return await createLearn(this.learnHost)(process);
    } finally {
      this.isPreparing = false;
    }
  }

  #createLearnHost(lenj: Command, seed: number): LearnHost {
    let state = "";
    return {
      course: this.options.content.course,
      clock: this.lab.clock,
      random: new SeededRandom(seed),
      lab: this.lab.user.lab,
      hasContainers: false,
      state: { read: () => state, write: (text) => (state = text) },
      kubectl: (namespace) => this.#kubectlIn(namespace, this.#imageNotices.silencing(this.lab.user.transport)),
      lenj,
      useNamespace: (namespace): undefined => {
        this.kubectl = this.#kubectlIn(namespace);
      },
    };
  }
}
