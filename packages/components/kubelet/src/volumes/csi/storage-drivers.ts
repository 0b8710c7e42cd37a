// The CSI drivers registered on this node, and their entries in the CSINode and Node objects.
//
// Owns:  the connection to each driver, this node's CSINode, the driver's part of the Node's metadata.
import { ignoring, KeyedLock } from "@lenj/base";
import { type ApiClient, isAlreadyExists, isConflict, isNotFound, resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { describeCRIError } from "../../cri/core/errors.js";
import { driverMetadata, emptyCSINode, metadataWithout, type StorageDriver, withDriver } from "../../node/core/csi-node.js";
import type { PluginInfo, PluginKind } from "../../plugins/plugin-registry.js";
import type { CSIClient } from "./csi-client.js";

export interface StorageDriversOptions {
  readonly client: ApiClient;
  readonly nodeName: string;
  readonly connect: (endpoint: string) => CSIClient;
}

/** Tries of a write that others come before. */
const conflictsMax = 10;

export class StorageDrivers implements PluginKind {
  readonly #lock = new KeyedLock();
  readonly #drivers = new Map<string, CSIClient>();

  constructor(readonly options: StorageDriversOptions) {}

  /** Throws in upstream's words when no such driver is registered. */
  get(name: string): CSIClient {
    const driver = this.#drivers.get(name);
    if (driver === undefined) throw new Error(`driver name ${name} not found in the list of registered CSI drivers`);
    return driver;
  }

  async register({ name, endpoint, supportedVersions }: PluginInfo, signal: AbortSignal): Promise<void> {
    if (!supportedVersions.some((version) => /^v?1\./.test(version)))
      throw new Error(
        `plugin validation failed with err: validation failed for CSI Driver ${name} at endpoint ${endpoint}: none of the versions specified ${JSON.stringify(supportedVersions)} are supported`,
      );
    const driver = this.options.connect(endpoint);
    try {
      await this.#announce(name, driver, signal);
    } catch (error) {
      driver.close();
      throw new Error(`plugin registration failed with err: ${describeCRIError(error)}`, { cause: error });
    }
    this.#drivers.get(name)?.close();
    this.#drivers.set(name, driver);
  }

  async deregister(name: string, signal: AbortSignal): Promise<void> {
    this.#drivers.get(name)?.close();
    this.#drivers.delete(name);
    await this.#editDrivers(
      (drivers) => (drivers.some((driver) => driver.name === name) ? drivers.filter((driver) => driver.name !== name) : undefined),
      signal,
    );
    await this.#editNode((node) => metadataWithout(node, name), signal);
  }

  close(): void {
    for (const driver of this.#drivers.values()) driver.close();
    this.#drivers.clear();
  }

  /** Reads a driver's volume limit again. */
  async refresh(name: string, signal: AbortSignal): Promise<void> {
    await this.#announce(name, this.get(name), signal);
  }

  get names(): string[] {
    return [...this.#drivers.keys()];
  }

  async #announce(name: string, client: CSIClient, signal: AbortSignal): Promise<void> {
    const { nodeId, maxVolumesPerNode, accessibleTopology } = await client.getInfo(signal);
    if (nodeId === "") throw new Error("error adding CSI driver node info: driverNodeID must not be empty");
    const topology = accessibleTopology?.segments ?? {};
    const driver: StorageDriver = { name, nodeID: nodeId, volumesMax: Number(maxVolumesPerNode), topology };
    await this.#editNode((node) => driverMetadata(node, driver), signal);
    await this.#editDrivers((drivers) => withDriver(drivers, driver), signal);
  }

  #node(signal: AbortSignal): Promise<corev1.Node> {
    return this.options.client.get<corev1.Node>(resources.nodes, { name: this.options.nodeName }, { signal });
  }

  /** One at a time, because all drivers share one annotation. */
  #editNode(edit: (node: corev1.Node) => object | undefined, signal: AbortSignal): Promise<void> {
    const { client, nodeName: name } = this.options;
    return this.#lock.run(name, async () => {
      const metadata = edit(await this.#node(signal));
      if (metadata !== undefined) await client.patch(resources.nodes, { name }, { type: "merge", body: { metadata } }, { signal });
    });
  }

  /** `edit` resolves with the drivers as they are to be; undefined: as they are. */
  async #editDrivers(
    edit: (drivers: readonly storagev1.CSINodeDriver[]) => readonly storagev1.CSINodeDriver[] | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { client, nodeName } = this.options;
    for (let attempt = 1; ; attempt += 1) {
      const present = await client.get<storagev1.CSINode>(resources.csiNodes, { name: nodeName }, { signal }).catch(ignoring(isNotFound));
      const drivers = edit(present?.spec?.drivers ?? []);
      if (drivers === undefined) return;
      const uid = present === undefined ? ((await this.#node(signal)).metadata?.uid ?? "") : "";
      const object = { ...(present ?? emptyCSINode(nodeName, uid)), spec: { drivers: [...drivers] } };
      try {
        if (present === undefined) await client.create(resources.csiNodes, object, { signal });
        else await client.update(resources.csiNodes, object, { signal });
        return;
      } catch (error) {
        if (attempt >= conflictsMax || !(isConflict(error) || isAlreadyExists(error))) throw error;
      }
    }
  }
}
