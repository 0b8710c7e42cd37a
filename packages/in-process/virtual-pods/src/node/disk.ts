// The disk of a virtual node, and the volumes and pod files that its kubelet keeps there.
import { decodeUTF8 } from "@lenj/base/bytes";
import { fakeFiles, type MemoryRuntime } from "@lenj/fake-nodes/parts";
import { claimPlugin, type PodFiles, payloadSources, type VolumePlace, type VolumePlugin, volumePayload } from "@lenj/kubelet";
import { MemoryFiles, resolvePath } from "@lenj/shell/files";
import type { FileSystem } from "@lenj/shell/process";
import type { Container } from "../containers/container.js";
import type { ContainerLog } from "../containers/log.js";
import { MountedFiles, writeFile } from "../containers/mounts.js";

const podsDirectory = "/var/lib/kubelet/pods";
/** Where the provisioner of the default StorageClass puts volumes. As in a lab, all nodes share it. */
const sharedDirectory = "/volumes";
const nodeHosts = "127.0.0.1\tlocalhost\n";

/** `files` is empty, and receives what only this node has. */
export function createDisk(files: MemoryFiles, shared: FileSystem, runtime: () => MemoryRuntime<Container>): FileSystem {
  writeFile(files, "/etc/hosts", nodeHosts);
  for (const directory of [podsDirectory, "/tmp"]) files.createDirectory(directory);
  return new MountedFiles({ files }, [
    { target: sharedDirectory, files: shared },
    { target: "/var/log/containers", files: new LogFiles(runtime), isReadOnly: true },
  ]);
}

class LogFiles extends MemoryFiles {
  constructor(readonly runtime: () => MemoryRuntime<Container>) {
    super();
  }

  override typeOf(path: string): "file" | "directory" | undefined {
    return this.#logAt(path) === undefined ? super.typeOf(path) : "file";
  }

  override read(path: string): string {
    return this.#logAt(path)?.formatFile() ?? super.read(path);
  }

  override list(path: string): string[] {
    if (path !== "/") return super.list(path);
    const pods = this.runtime().all();
    return pods.flatMap((pod) => pod.containers.map(({ name, id }) => `${pod.name}_${pod.namespace}_${name}-${id}.log`)).sort();
  }

  #logAt(path: string): ContainerLog | undefined {
    return this.runtime().find(/-(\w+)\.log$/.exec(path)?.[1] ?? "")?.workload.log;
  }
}

export function podFiles(disk: FileSystem): PodFiles {
  const write = async (path: string, text: string): Promise<string> => {
    writeFile(disk, path, text);
    return path;
  };
  return {
    ...fakeFiles,
    nodeHosts: async () => nodeHosts,
    writeHosts: (uid, text) => write(`${podsDirectory}/${uid}/etc-hosts`, text),
    makeTerminationLog: (uid, containerName) => write(`${podsDirectory}/${uid}/containers/${containerName}`, ""),
  };
}

export function volumePlace(disk: FileSystem, sources: Parameters<typeof payloadSources>[0]): VolumePlace {
  const plugin = (setUp: VolumePlugin["setUp"]): VolumePlugin => ({ find: async () => undefined, setUp });
  const remove = (path: string): void => {
    if (disk.typeOf(path) !== undefined) disk.remove(path);
  };
  const content: VolumePlugin = {
    find: async ({ directory: path }) => (disk.typeOf(path) === undefined ? undefined : { path, isReadOnly: true }),
    async setUp(request) {
      const { volume, directory: path } = request;
      const payload = volumePayload(volume, await payloadSources(sources, request));
      remove(path);
      disk.createDirectory(path);
      for (const [name, file] of payload) writeFile(disk, resolvePath(path, name), decodeUTF8(file.content));
      return { path, isReadOnly: true };
    },
  };
  return {
    plugins: {
      "host-path": plugin(async ({ volume }) => ({ path: prepareHostPath(disk, volume.hostPath?.path ?? "", volume.hostPath?.type) })),
      "empty-dir": plugin(async ({ directory }) => ({ path: prepareHostPath(disk, directory, "DirectoryOrCreate") })),
      configmap: content,
      secret: content,
      "downward-api": content,
      projected: content,
      csi: plugin(() => Promise.reject(new Error("virtual nodes have no CSI drivers"))),
      claim: claimPlugin({
        objects: sources.objects,
        preparePath: async (path, type) => {
          prepareHostPath(disk, path, path.startsWith(`${sharedDirectory}/`) ? "DirectoryOrCreate" : type);
          return false;
        },
      }),
    },
    directoryOf: (uid) => `${podsDirectory}/${uid}/volumes`,
    makeParent: async () => {},
    remove: async (uid) => remove(`${podsDirectory}/${uid}`),
    present: async () => disk.list(podsDirectory),
    async mountSubPath({ uid, path, subPath, containerName, position }) {
      const source = resolvePath(path, subPath);
      if (!/~(configmap|secret|downward-api|projected)\//.test(path)) return source;
      // A subPath of these volumes does not receive updates.
      const snapshot = `${podsDirectory}/${uid}/volume-subpaths/${containerName}/${position}`;
      remove(snapshot);
      copy(disk, source, snapshot);
      return snapshot;
    },
    readFile: async (path, file) => (disk.typeOf(resolvePath(path, file)) === "file" ? disk.read(resolvePath(path, file)) : undefined),
  };
}

function prepareHostPath(disk: FileSystem, given: string, type = ""): string {
  const path = resolvePath("/", given);
  if (disk.typeOf(path) === undefined && type === "DirectoryOrCreate") disk.createDirectory(path);
  if (disk.typeOf(path) === undefined && type === "FileOrCreate") writeFile(disk, path, "");
  const expected = type.replace("OrCreate", "").toLowerCase();
  if (type !== "" && disk.typeOf(path) !== expected) throw new Error(`hostPath type check failed: ${given} is not a ${expected}`);
  return path;
}

function copy(disk: FileSystem, from: string, to: string): void {
  if (disk.typeOf(from) === "file") writeFile(disk, to, disk.read(from));
  if (disk.typeOf(from) === "directory") for (const name of disk.list(from)) copy(disk, `${from}/${name}`, `${to}/${name}`);
}
