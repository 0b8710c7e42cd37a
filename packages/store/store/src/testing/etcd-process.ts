// Debian's etcd as a real process for tests: one member, in a folder of the caller's.
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { freeMemberAddress, memberFlags, spawnLogged, stop } from "@lenj/base/testing";

export class EtcdProcess {
  private constructor(
    readonly clientURL: string,
    readonly dataDir: string,
    private readonly child: ChildProcess,
  ) {}

  /** Starts it on `folder`/data, which may hold restored data of a member "etcd" with the peer URL of {@link peerURL}. */
  static async start(folder: string): Promise<EtcdProcess> {
    const { clientURL, peerURL } = await freeMemberAddress("etcd");
    const dataDir = join(folder, "data");
    // One member never dials itself, so it may listen for peers anywhere.
    const flags = memberFlags({ name: "etcd", clientURL, peerURL: EtcdProcess.peerURL }, dataDir).with(-1, `--listen-peer-urls=${peerURL}`);
    return new EtcdProcess(clientURL, dataDir, spawnLogged(join(folder, "etcd.log"), ["etcd", ...flags]));
  }

  static readonly peerURL = "http://127.0.0.1:2380";

  async close(): Promise<void> {
    await stop(this.child);
  }
}
