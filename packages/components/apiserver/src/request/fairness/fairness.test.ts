import { builtinResources } from "@lenj/api";
import { ManualClock } from "@lenj/base/testing";
import type { flowcontrolv1 } from "@lenj/proto/k8s";
import { Registry } from "prom-client";
import type { AuthorizerAttributes, KubeObject } from "../../auth/ports.js";
import { flowControlHook } from "../../bootstrap/flow-control-objects.js";
import { MemoryReader } from "../../testing/memory-reader.js";
import { startTestAssembly } from "../../testing/test-assembly.js";
import { TestFront } from "../../testing/test-front.js";
import type { RequestRecord } from "../record.js";
import { reportDangling } from "./dangling.js";
import { fairFlowControl } from "./fair-flow-control.js";
import { PriorityLevel } from "./priority-level.js";
import { SeatPool } from "./seat-pool.js";

const signal = new AbortController().signal;
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const queuing = { queues: 16, handSize: 2, queueLengthLimit: 3 };

describe("a priority level", () => {
  const level = (seats: number, waits = true): { level: PriorityLevel; clock: ManualClock } => {
    const clock = new ManualClock();
    return {
      clock,
      level: new PriorityLevel({ seats, queuing: waits ? queuing : undefined }, { clock, waitMsMax: 1_000, pool: new SeatPool() }),
    };
  };

  it("without seats admits one request at a time", async () => {
    const { level: none } = level(0, false);
    const release = await none.take("a", signal);
    expect(() => none.take("a", signal)).toThrow();
    release();
    expect(none.take("a", signal)).toBeInstanceOf(Function);
  });

  it("serves a quiet flow soon, however many requests another has", async () => {
    const { level: one } = level(1);
    const busy = await one.take("busy", signal);
    const served: string[] = [];
    const ask = (flow: string): void =>
      void Promise.resolve(one.take(flow, signal)).then((release) => {
        served.push(flow);
        release();
      });
    for (let i = 0; i < 3; i += 1) ask("busy");
    ask("quiet");
    busy();
    for (let i = 0; i < 8; i += 1) await settled();
    expect(served).toHaveLength(4);
    expect(served.indexOf("quiet")).toBeLessThan(3);
    expect(one.inUse).toBe(0);
  });

  it("sends back who finds the queues full, who waits too long, and everybody where nobody waits", async () => {
    const { level: one, clock } = level(1);
    await one.take("a", signal);
    const waiting = Array.from({ length: 6 }, () => Promise.resolve(one.take("a", signal)));
    const late = Promise.allSettled(waiting);
    expect(() => one.take("a", signal)).toThrow("Too many requests");
    clock.advance(1_000);
    expect((await late).map(({ status }) => status)).toEqual(Array.from({ length: 6 }, () => "rejected"));
    const { level: strict } = level(1, false);
    await strict.take("a", signal);
    expect(() => strict.take("b", signal)).toThrow("Too many requests");
  });
});

describe("priority levels", () => {
  const pool = new SeatPool();
  const level = (limits: { seats: number; lendable?: number; borrowable?: number }): PriorityLevel =>
    new PriorityLevel({ ...limits, queuing }, { clock: new ManualClock(), waitMsMax: 1_000, pool });
  const lender = level({ seats: 4, lendable: 3 });
  const borrower = level({ seats: 2, borrowable: 2 });

  it("lend each other what they do not use, as far as both may, and get it back first", async () => {
    const borrowed = await Promise.all(Array.from({ length: 4 }, () => borrower.take("b", signal)));
    const fifth = Promise.resolve(borrower.take("b", signal));
    await settled();
    expect(borrower.inUse).toBe(4);
    const own = await Promise.all(Array.from({ length: 2 }, () => lender.take("l", signal)));
    const third = Promise.resolve(lender.take("l", signal));
    await settled();
    expect([lender.inUse, borrower.inUse]).toEqual([2, 4]);
    borrowed[0]?.();
    (await third)();
    expect([lender.inUse, borrower.inUse]).toEqual([2, 4]);
    for (const release of [...borrowed.slice(1), ...own, await fifth]) release();
    expect([lender.inUse, borrower.inUse]).toEqual([0, 0]);
  });
});

describe("fairFlowControl()", () => {
  const group = "flowcontrol.apiserver.k8s.io";
  const uid = (name: string): object => ({ metadata: { name, uid: `uid of ${name}` } });
  const request = (username: string, more: Partial<AuthorizerAttributes> = {}): RequestRecord => {
    const attributes = {
      user: { username, groups: ["system:authenticated"] },
      verb: "get",
      isResourceRequest: true,
      apiGroup: "",
      resource: "pods",
      subresource: "",
      namespace: "ns",
      ...more,
    };
    return { isLongRunning: false, actor: attributes.user, attributesFor: () => attributes } as unknown as RequestRecord;
  };

  it("rejects even a single request at the level of a lab's throttle", () => {
    const reader = new MemoryReader();
    const control = fairFlowControl({ reader, clock: new ManualClock(), seatsMax: 4, waitMsMax: 1 });
    const metadata = { name: "catch-all", labels: { "lenj.dev/fault": "refuse" } };
    reader.put({ group, resource: "prioritylevelconfigurations" }, { metadata, spec: { type: "Limited" } } as KubeObject);
    expect(() => control.admit(request("bob"), signal)).toThrow("Too many requests");
  });

  it("skips a schema whose level is missing, matches paths below a rule's, and does not sort streams", async () => {
    const reader = new MemoryReader();
    const control = fairFlowControl({ reader, clock: new ManualClock(), seatsMax: 4, waitMsMax: 1 });
    const rules = [
      { subjects: [{ kind: "User", user: { name: "*" } }], nonResourceRules: [{ verbs: ["*"], nonResourceURLs: ["/healthz"] }] },
    ];
    reader.put({ group, resource: "prioritylevelconfigurations" }, { ...uid("b"), spec: { type: "Exempt" } } as KubeObject);
    for (const name of ["a", "b"])
      reader.put({ group, resource: "flowschemas" }, { ...uid(name), spec: { priorityLevelConfiguration: { name }, rules } } as KubeObject);
    const record = request("bob", { isResourceRequest: false, path: "/healthz/etcd" });
    expect((await control.admit(record, signal)).headers).toHaveProperty("x-kubernetes-pf-flowschema-uid", "uid of b");
    expect((await control.admit({ ...record, isLongRunning: true } as RequestRecord, signal)).headers).toEqual({});
  });

  it("sorts by precedence and gives each level its share of the seats", async () => {
    const reader = new MemoryReader();
    const metrics = new Registry();
    const control = fairFlowControl({ reader, metrics, clock: new ManualClock(), seatsMax: 4, waitMsMax: 1 });
    const level = (name: string, shares: number): KubeObject =>
      ({
        ...uid(name),
        spec: { type: "Limited", limited: { nominalConcurrencyShares: shares, limitResponse: { type: "Reject" } } },
      }) as KubeObject;
    const schema = (name: string, matchingPrecedence: number, user: string): KubeObject => {
      const resourceRules = [{ verbs: ["*"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"] }];
      const rules = [{ subjects: [{ kind: "User", user: { name: user } }], resourceRules }] as flowcontrolv1.PolicyRulesWithSubjects[];
      return {
        ...uid(name),
        spec: { matchingPrecedence, priorityLevelConfiguration: { name: name === "vip" ? "high" : "low" }, rules },
      } as KubeObject;
    };
    reader.put({ group, resource: "prioritylevelconfigurations" }, level("high", 30), level("low", 10));
    reader.put({ group, resource: "flowschemas" }, schema("rest", 900, "*"), schema("vip", 100, "ann"));
    const seat = await control.admit(request("bob"), signal);
    expect(seat.headers).toEqual({ "x-kubernetes-pf-flowschema-uid": "uid of rest", "x-kubernetes-pf-prioritylevel-uid": "uid of low" });
    expect(() => control.admit(request("eve"), signal)).toThrow("Too many requests");
    for (let i = 0; i < 3; i += 1)
      expect((await control.admit(request("ann"), signal)).headers).toHaveProperty("x-kubernetes-pf-flowschema-uid", "uid of vip");
    expect(() => control.admit(request("ann"), signal)).toThrow("Too many requests");
    for (const name of ["nominal_limit_seats", "current_executing_requests"])
      expect(await metrics.metrics()).toContain(`apiserver_flowcontrol_${name}{priority_level="high"} 3`);
    expect(await metrics.metrics()).toContain(
      'rejected_requests_total{flow_schema="vip",priority_level="high",reason="concurrency-limit"} 1',
    );
    seat.release();
    await control.admit(request("eve"), signal);
  });
});

describe("reportDangling()", () => {
  it("says whether a schema's level exists, and again when that changes", async () => {
    const reader = new MemoryReader();
    const [schemas, levels] = ["flowschemas", "prioritylevelconfigurations"].map((resource) => ({
      group: "flowcontrol.apiserver.k8s.io",
      resource,
    }));
    const end = reportDangling({ reader, changer: reader, clock: new ManualClock() });
    const said = () =>
      reader.get<KubeObject & flowcontrolv1.FlowSchema>(schemas as never, undefined, "a")?.status?.conditions?.map(({ status }) => status);
    reader.put(schemas as never, { metadata: { name: "a" }, spec: { priorityLevelConfiguration: { name: "high" } } } as KubeObject);
    expect(said()).toEqual(["True"]);
    reader.put(levels as never, { metadata: { name: "high" } });
    expect(said()).toEqual(["False"]);
    reader.remove(levels as never, undefined, "high");
    expect(said()).toEqual(["True"]);
    end();
  });
});

describe("flow control of a new cluster", () => {
  it("has schemas and levels that valid objects describe, and says in each answer which were taken", async () => {
    const test = await startTestAssembly({ declarations: builtinResources });
    await flowControlHook.run({ reader: test.reader, writer: test.writer, signal });
    await test.caughtUp();
    const control = fairFlowControl({ reader: test.reader, clock: test.clock, seatsMax: 600, waitMsMax: 15_000 });
    const levelOf = async (username: string, groups: string[], url: string): Promise<unknown> => {
      const front = new TestFront(test, undefined, { username, groups }, { flowControl: control });
      const { headers } = await front.request("GET", url);
      const all = test.reader.list<KubeObject>({ group: "flowcontrol.apiserver.k8s.io", resource: "flowschemas" });
      return all.find(({ metadata }) => metadata?.uid === headers["x-kubernetes-pf-flowschema-uid"])?.metadata?.name;
    };
    expect(await levelOf("admin", ["system:masters", "system:authenticated"], "/api/v1/pods")).toBe("exempt");
    expect(await levelOf("system:node:a", ["system:nodes", "system:authenticated"], "/api/v1/nodes/a")).toBe("system-node-high");
    expect(await levelOf("system:serviceaccount:a:b", ["system:serviceaccounts", "system:authenticated"], "/api/v1/pods")).toBe(
      "service-accounts",
    );
    expect(await levelOf("ann", ["system:authenticated"], "/version")).toBe("global-default");
    await test.close();
  });
});
