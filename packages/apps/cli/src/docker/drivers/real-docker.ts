// The Docker behind the wrapper, which a host may lack.
import { spawnSync } from "node:child_process";
import { runInForeground } from "../../drivers/foreground.js";
import { DockerError } from "../command-line.js";

export class RealDocker {
  /** `path` is empty if there is none. */
  constructor(private readonly path: string) {}

  get exists(): boolean {
    return this.path !== "";
  }

  /** With this process's streams. Resolves with the exit code. Without Docker, throws `otherwise`. */
  run(args: readonly string[], otherwise: DockerError = missingDocker(args)): Promise<number> {
    if (!this.exists) throw otherwise;
    return runInForeground([this.path, ...args]);
  }

  /** The output of a command. Throws DockerError with its message if it fails. */
  read(args: readonly string[], otherwise: DockerError = missingDocker(args)): string {
    if (!this.exists) throw otherwise;
    const { status, stdout, stderr, error } = spawnSync(this.path, args, { encoding: "utf8", maxBuffer: Number.POSITIVE_INFINITY });
    if (error !== undefined) throw error;
    if (status !== 0) throw new DockerError(stderr.trim(), status ?? 1);
    return stdout;
  }
}

const missingDocker = ([command = ""]: readonly string[]): DockerError =>
  new DockerError(`docker: \`docker ${command}\` needs Docker, and the PATH has only Lenj's wrapper, which serves kind's nodes.`, 127);
