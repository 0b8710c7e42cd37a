// The ports of a submitted experiment. They have no way to start a process or to open a file: kubectl is Lenj's own, on files in memory.
import type { Clock } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import { getRaw, readDiscovery } from "@lenj/client/raw/read";
import { type RawTransport, readBody } from "@lenj/client/raw/transport";
import { createKubectl } from "@lenj/kubectl/kubectl";
import type { LabClient } from "@lenj/lab";
import { MemoryFiles, resolvePath } from "@lenj/shell/files";
import { inputOf } from "@lenj/shell/process";
import type { ExperimentRecord } from "../record.js";
import { execArguments } from "../run/exec.js";
import { CommandError, type Network, type RunPorts } from "../run/ports.js";
import type { ExampleFiles, ReadSubmission } from "./submission.js";

export interface RunArchive {
  /** `directory` is the experiment's, among the examples. Returns the path of the saved run. */
  keep(run: ReadSubmission & { readonly directory: string; readonly record: ExperimentRecord }): string;
  /** The HTML report of a saved run. */
  report(path: string): string;
}

export interface SubmissionAccess extends Pick<RunPorts, "runWithin" | "readRunQueue"> {
  readonly client: ApiClient;
  readonly transport: RawTransport;
  readonly lab: LabClient;
  readonly clock: Clock;
  readonly examples: ExampleFiles;
  readonly openNetwork: () => Network;
  /** Absent where runs are not saved. */
  readonly archive?: RunArchive;
  /** What no run on this lab can check. */
  readonly limits?: readonly string[];
}

const outputLengthMax = 16 * 2 ** 20;
const quotedLengthMax = 500;

export function createSubmissionPorts(access: SubmissionAccess, cwd: string): RunPorts {
  const { client, transport, lab, clock, examples, runWithin, readRunQueue, archive, limits = [] } = access;
  const files = new MemoryFiles(Object.fromEntries(Object.entries(examples).map(([path, text]) => [`/${path}`, text])));
  const command = createKubectl({ transport });
  const kubectl: RunPorts["kubectl"] = async (args, signal) => {
    let [output, errors] = ["", ""];
    const stdout = (text: string): void => {
      if (output.length < outputLengthMax) output += text;
    };
    const stderr = (text: string): void => {
      errors = (errors + text).slice(-quotedLengthMax);
    };
    const code = await command({ args, env: {}, cwd, files, stdin: inputOf(""), stdout, stderr, clock, signal, commands: {} });
    if (code !== 0) throw Object.assign(new CommandError(code, `exit code ${code}: ${errors.trim()}`), { output });
    return output;
  };
  return {
    lab,
    client,
    clock,
    limits,
    kubectl,
    runWithin,
    readPath: async (path, signal) => readBody(await getRaw(transport, { path, signal })),
    ...(readRunQueue && { readRunQueue }),
    // Only a saved run has a report that shows logs.
    streamPath: archive && (async (path, signal) => (await getRaw(transport, { path, signal })).body),
    network: access.openNetwork(),
    discover: async () => (await readDiscovery(transport, new AbortController().signal)).resources,
    run: async (inPod, signal) => kubectl(await execArguments(inPod, lab, false), signal),
    exec: (request) => transport.exec(request),
    filenameOf: (file) => resolvePath(cwd, file),
    startClient: ({ name }) => Promise.reject(new Error(`Cannot start client ${name} from the dashboard`)),
  };
}
