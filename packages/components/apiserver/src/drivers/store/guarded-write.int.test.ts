// Lost requests, lost responses and late requests, against the real store and against etcd.
import type { ChildProcess } from "node:child_process";
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SystemClock, silentLogger } from "@lenj/base";
import { describeNeeding, freeMemberAddress, memberFlags } from "@lenj/base/testing";
import { createEtcdClient, type EtcdClient, EtcdError } from "@lenj/etcd-client";
import { statusOf } from "../../rest/respond.js";
import { ended, stores, until } from "../../testing/process-cluster.js";
import { EtcdStorage } from "./etcd-storage.js";
import { type GuardedOutcome, type GuardedWrite, GuardedWriter } from "./guarded-write.js";

jest.setTimeout(120_000);

/** Decides what happens to one transaction. `send` delivers it to the store. */
type Fault = (send: () => ReturnType<EtcdClient["txn"]>) => Promise<unknown>;

for (const kind of stores)
  describeNeeding(kind.needs, `a guarded write to ${kind.name}`, () => {
    const value = Buffer.from("same");
    let directory: string;
    let store: ChildProcess;
    let client: EtcdClient;
    let keys = 0;

    beforeAll(async () => {
      directory = mkdtempSync(join(tmpdir(), "lenj-writes-"));
      const member = await freeMemberAddress("s");
      store = spawn(...kind.command([...memberFlags(member, `${directory}/store`), "--quota-backend-bytes=2000000"]), { stdio: "ignore" });
      client = createEtcdClient({ endpoints: [member.clientURL] });
      await until(async () => (await client.range({ key: value })).count === 0, "the store is ready");
    });

    afterAll(async () => {
      await client.close();
      await ended(store, "SIGKILL");
      rmSync(directory, { recursive: true });
    });

    /** A writer whose first transactions meet `faults` and then fail as if the connection had broken. */
    function writerWith(...faults: Fault[]): GuardedWriter {
      const txn: EtcdClient["txn"] = async (request, options) => {
        const fault = faults.shift();
        if (fault === undefined) return await client.txn(request, options);
        await fault(() => client.txn(request));
        throw new EtcdError("UNAVAILABLE", "Connection dropped");
      };
      return new GuardedWriter({ client: { txn, leaseGrant: client.leaseGrant }, clock: new SystemClock() });
    }

    async function prepare(verb: string): Promise<GuardedWrite> {
      const key = Buffer.from(`/registry/${keys++}`);
      const expectedRevision = verb === "create" ? 0 : ((await client.put({ key })).header?.revision ?? 0);
      return { key, expectedRevision, value: verb === "delete" ? undefined : value, lease: 0n, signal: undefined };
    }

    const revisionNow = async (): Promise<number> => (await client.range({ key: value })).header?.revision ?? 0;

    describe.each(["create", "update", "delete"])("%s", (verb) => {
      it("succeeds at its own revision when the response is lost, whatever is written afterwards", async () => {
        const write = await prepare(verb);
        let revision: number | undefined;
        const loseResponse: Fault = async (send) => {
          revision = (await send()).header?.revision;
          await client.put({ key: write.key });
          await client.deleteRange({ key: write.key });
        };
        expect(await writerWith(loseResponse, (send) => send()).write(write)).toEqual({ done: true, revision });
        expect((await client.range({ key: write.key })).count).toBe(0);
      });

      it("is sent again when the request is lost", async () => {
        const write = await prepare(verb);
        const outcome = await writerWith(
          () => Promise.resolve(),
          (send) => send(),
        ).write(write);
        expect(outcome).toEqual({ done: true, revision: await revisionNow() });
        expect((await client.range({ key: write.key })).kvs[0]?.value).toEqual(write.value);
      });

      it("loses to an identical write of another api-server, and cannot take effect later", async () => {
        const write = await prepare(verb);
        let other: GuardedOutcome | undefined;
        let sendLate: Parameters<Fault>[0] | undefined;
        const overtake: Fault = async (send) => {
          sendLate = send;
          other = await writerWith().write(write);
        };
        expect((await writerWith(overtake).write(write)).done).toBe(false);
        expect(other?.done).toBe(true);
        await client.deleteRange({ key: write.key });
        expect((await sendLate?.())?.succeeded).toBe(false);
      });
    });

    it("has an unknown outcome when its receipt is gone", async () => {
      const write = await prepare("update");
      const loseReceipt: Fault = async (send) => {
        const revision = (await send()).header?.revision ?? 0;
        const { kvs } = await client.range({
          key: Buffer.from("lenj-receipt/"),
          rangeEnd: Buffer.from("lenj-receipt0"),
          minModRevision: revision,
        });
        await client.leaseRevoke({ ID: kvs[0]?.lease ?? 0n });
      };
      const writer = writerWith(loseReceipt);
      await expect(writer.write(write)).rejects.toMatchObject({ name: "StorageError", code: "TIMEOUT" });
      expect((await writer.write(await prepare("update"))).done).toBe(true);
    });

    it("keeps receipts below the prefix of all objects if it may write nowhere else", async () => {
      const txn: EtcdClient["txn"] = (request, options) =>
        request.success?.every(({ request: put }) => put?.$case === "requestPut" && String(put.value.key).startsWith("/registry/"))
          ? client.txn(request, options)
          : Promise.reject(new EtcdError("PERMISSION_DENIED", "etcdserver: permission denied"));
      const writer = new GuardedWriter({ client: { txn, leaseGrant: client.leaseGrant }, clock: new SystemClock(), keyRoot: "/registry/" });
      expect((await writer.write(await prepare("create"))).done).toBe(true);
      await expect(writer.write({ ...(await prepare("create")), key: value })).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    });

    it("deletes from a store that is over its quota", async () => {
      const [first, second] = [await prepare("delete"), await prepare("delete")];
      const writer = writerWith();
      await writer.write(await prepare("create"));
      const fill = async (): Promise<void> => {
        for (let count = 0; count < 100; count += 1) await client.put({ key: value, value: Buffer.alloc(200_000) });
      };
      await expect(fill()).rejects.toMatchObject({ code: "NO_SPACE" });
      await until(
        () =>
          client.put({ key: value }).then(
            () => false,
            () => true,
          ),
        "the alarm is raised",
      );
      const storage = new EtcdStorage(client, new SystemClock(), [], silentLogger, "/registry/");
      const refusal = await storage.create("/registry/more", value).catch(statusOf);
      expect(refusal).toMatchObject({ code: 500, message: "etcdserver: mvcc: database space exceeded" });
      expect((await writer.write(first)).done).toBe(true);
      expect((await writerWith().write(second)).done).toBe(true);
    });
  });
