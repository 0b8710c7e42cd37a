// A netlink socket to netfilter in another network namespace, through a relay process.
import { coded } from "@lenj/base";
import {
  assembleNetfilterRelay,
  decodeQueueMessage,
  encodeQueueBind,
  encodeQueueRule,
  type QueueDetail,
  type QueuedPacket,
} from "@lenj/syscalls/faults";
import { architecture, spawnProgram } from "@lenj/syscalls/spawn";
import { runNft } from "./nft.js";
import { confirm } from "./processes.js";
import type { Undo } from "./undo.js";

const lengthBytes = 8;

export interface NetfilterSocket {
  readonly send: (message: Buffer) => void;
  /** Receives the packets that reach the end of the chain of an inet table. One call at a time. */
  readonly bind: (queue: number, detail: QueueDetail, table: string, chain: string) => Promise<void>;
  /** Resolves when the packets that have been queued so far are received. */
  readonly drain: () => Promise<void>;
}

export function openNetfilterSocket(through: readonly string[], onPacket: (packet: QueuedPacket) => void, undo: Undo): NetfilterSocket {
  const relay = spawnProgram(assembleNetfilterRelay(architecture()), { through, hasInput: true });
  undo.watch(relay, () => relay.stdin?.end());
  const results: number[] = [];
  let unread: Buffer = Buffer.alloc(0);
  relay.stdout?.on("data", (chunk: Buffer) => {
    unread = Buffer.concat([unread, chunk]);
    while (unread.length >= lengthBytes && unread.length >= lengthBytes + unread.readUInt32LE(0)) {
      const end = lengthBytes + unread.readUInt32LE(0);
      const message = decodeQueueMessage(unread.subarray(lengthBytes, end));
      unread = unread.subarray(end);
      if (typeof message === "number") results.push(message);
      else if (message !== undefined && relay.stdin?.writable) onPacket(message);
    }
  });
  const send = (message: Buffer): void => {
    if (relay.stdin?.writableCorked === 0) {
      relay.stdin.cork();
      process.nextTick(() => relay.stdin?.uncork());
    }
    relay.stdin?.write(Buffer.concat([Buffer.from(Uint32Array.of(message.length, 0).buffer), message]));
  };
  const request = async (message: Buffer): Promise<boolean> => {
    send(message);
    await confirm("the kernel's response", () => results.length > 0 || relay.exitCode !== null || relay.signalCode !== null);
    return results.shift() === 0;
  };
  let bound = 0;
  const bind: NetfilterSocket["bind"] = async (queue, detail, table, chain) => {
    bound = queue;
    if (!(await request(encodeQueueBind(queue, detail))))
      throw new Error(
        coded("fault-needs-nfqueue", "the kernel lacks the module nfnetlink_queue. Load it with `sudo modprobe nfnetlink_queue`."),
      );
    // Kernels have xt_NFQUEUE, nft_queue or both.
    if (!(await request(encodeQueueRule(table, chain, queue))))
      await runNft(through, `add rule inet ${table} ${chain} queue num ${queue} bypass\n`);
  };
  // The kernel refuses to bind a queue again, and that response follows the packets.
  return { send, bind, drain: async () => void (await request(encodeQueueBind(bound, "sizes"))) };
}
