// Takes the part of a running scratch fork that is outside its API back to an earlier state, if removing images from nodes can do that.
import { existsSync, readFileSync } from "node:fs";
import { writeDurably } from "@lenj/base/durable";
import { ImageServiceService, RemoveImageRequest } from "@lenj/proto/cri";
import { callRuntime } from "../../backends/faults/pods/drivers/running-pod.js";
import { findNodeInit } from "../../backends/namespaces/drivers/lab-namespaces.js";
import type { Lab } from "../../state/drivers/lab-state.js";
import { namesIn, untouchedMark } from "../../state/drivers/state-directory.js";
import { runtimeSocket } from "../../topology/nodes.js";
import { holdNodeImages, type NodeImage, readNodeImages } from "./node-images.js";

const isSame = (one: NodeImage, other: NodeImage): boolean => JSON.stringify(one) === JSON.stringify(other);

export class FileBaseline {
  readonly #settings: string;
  readonly #images: readonly NodeImage[];

  /** Records the state that `restore` returns to. */
  constructor(readonly lab: Lab) {
    this.#settings = this.#readSettings();
    this.#images = readNodeImages(lab.paths.hosts);
    writeDurably(`${lab.paths.state}/${untouchedMark}`, "");
  }

  /** Why `restore` cannot succeed. */
  findObstacle(): string | undefined {
    const { config, paths } = this.lab;
    if (config.containerRuntime === "containerd") return "its nodes run containerd";
    if (!existsSync(`${paths.state}/${untouchedMark}`)) return "a command of the experiment ran `lenj`";
    if (this.#readSettings() !== this.#settings) return "its settings, static pods or registry have changed";
    const images = readNodeImages(paths.hosts);
    const lost = this.#images.find((one) => !images.some((other) => isSame(one, other)));
    return lost && `an image of ${lost.node} has changed`;
  }

  /** The pods must be gone. As in a rewind, the unpacked layers stay. */
  async restore(): Promise<void> {
    const { hosts } = this.lab.paths;
    const pulled = readNodeImages(hosts).filter((one) => !this.#images.some((other) => isSame(one, other)));
    if (pulled.length > 0) await holdNodeImages(hosts, "attempts");
    const remove = ({ node, id }: NodeImage): Promise<unknown> =>
      callRuntime(
        `/proc/${findNodeInit(this.lab, node)}/root${new URL(runtimeSocket).pathname}`,
        ImageServiceService.removeImage,
        RemoveImageRequest.fromPartial({ image: { image: id } }),
      );
    await Promise.all(pulled.map(remove));
  }

  #readSettings(): string {
    const { state, hosts } = this.lab.paths;
    const files = [`${state}/lab.json`, `${state}/registry/names.json`].map((file) => existsSync(file) && readFileSync(file, "utf8"));
    return JSON.stringify([files, namesIn(hosts).flatMap((host) => namesIn(`${hosts}/${host}/manifests`))]);
  }
}
