// Copies text files with sh, cat, ls, mkdir and test, because simulated containers have no tar.
import { baseName, resolvePath } from "@lenj/shell/files";
import { inputOf } from "@lenj/shell/process";
import { nameOf } from "../api/workloads.js";
import type { Subcommand } from "../cli/subcommand.js";
import { containerFlags, defaultContainer, findPods } from "./containers.js";

export const cp: Subcommand = {
  name: "cp",
  usage: "[NAMESPACE/]POD:PATH PATH | PATH [NAMESPACE/]POD:PATH",
  summary: "Copy text files from or to a container",
  flags: containerFlags,
  async run(call) {
    const { files, cwd, signal } = call.io;
    const [source = "", destination = ""] = call.args;
    const [from, to] = call.args.map((arg) => /^(?:([^/:]+)\/)?([^/:]+):(.*)/.exec(arg));
    if (call.args.length !== 2) throw new Error("source and destination are required");
    if (!from === !to) throw new Error(`one of src or dest must be a ${from ? "local" : "remote"} file specification`);
    const [, namespace = call.namespace, name, remotePath = ""] = from ?? to ?? [];
    if (remotePath === "" && from) throw new Error("filepath can not be empty");
    call.namespace = namespace;
    const [pod] = await findPods(call, name);
    if (pod === undefined) return;
    const container = call.flags.text("container") ?? defaultContainer(call, pod);

    const sh = async (script: string, path: string, input?: string): Promise<string> => {
      let [output, errors] = ["", ""];
      const code = await call.session.transport.exec({
        namespace,
        pod: nameOf(pod),
        container,
        command: ["sh", "-c", script, "sh", path],
        ...(input !== undefined && { stdin: inputOf(input) }),
        stdout: (text) => (output += text),
        stderr: (text) => (errors += text),
        headers: call.api.headers,
        signal,
      });
      if (code !== 0) throw new Error(`${errors}command terminated with exit code ${code}`);
      return output;
    };
    const isDirectory = async (path: string): Promise<boolean> => (await sh('test ! -d "$1" || echo d', path)) !== "";
    const upload = async (local: string, remote: string): Promise<unknown> => {
      if (files.typeOf(local) !== "directory") return sh('cat > "$1"', remote, files.read(local));
      await sh('mkdir -p "$1"', remote);
      return call.each(files.list(local), (entry) => upload(resolvePath(local, entry), `${remote}/${entry}`));
    };
    const download = async (remote: string, local: string): Promise<void> => {
      const text = (await isDirectory(remote)) ? undefined : await sh('cat "$1"', remote);
      files.createDirectory(text === undefined ? local : resolvePath(local, ".."));
      if (text !== undefined) return files.write(local, text);
      // An entry with a slash or of only dots would leave the destination.
      const entries = (await sh('ls -a "$1"', remote)).split("\n").filter((entry) => !/^\.{0,2}$|\//.test(entry));
      await call.each(entries, (entry) => download(`${remote}/${entry}`, resolvePath(local, entry)));
    };

    if (from) return download(remotePath, resolvePath(cwd, destination));
    const [local, remote] = [resolvePath(cwd, source), remotePath || "."];
    if (files.typeOf(local) === undefined) throw new Error(`${source} doesn't exist in local filesystem`);
    await upload(local, (await isDirectory(remote)) && baseName(source) !== "." ? `${remote}/${baseName(local)}` : remote);
  },
};
