// What every LabBackend must do, checked through a LabClient. The cases need no test framework: `it.each(contract)`, or a loop.
import assert from "node:assert/strict";
import { eventually } from "@lenj/base/testing";
import { describeCleared, type Fault, type FaultType, faultTypes, isLasting, parametersIn, scopeOf, scopesOf, toFault } from "@lenj/faults";
import type { ProcessStatus } from "../../api/control.js";
import { readParameter } from "../../api/fault-text.js";
import type { LabClient, LabOperations } from "../../api/lab-client.js";

/** A fault, and a way to observe its effect that does not rely on the lab's list of faults. */
export interface Probe {
  readonly fault: Fault;
  readonly isInEffect: () => Promise<boolean>;
}

export interface ContractSubject {
  readonly lab: LabClient;
  /** A process and a node that may be killed. */
  readonly process: string;
  readonly node: string;
  /** One for each declared fault. Those for kill, pause, restart and power-off default to the state that the status reports. */
  readonly probes: readonly Probe[];
}

export interface ContractCase {
  readonly name: string;
  readonly run: (subject: ContractSubject) => Promise<void>;
}

const operations: Readonly<Record<keyof LabOperations, true>> = {
  resume: true,
  start: true,
  replace: true,
  powerOn: true,
  heal: true,
  scale: true,
  saveSnapshot: true,
  listSnapshots: true,
  deleteSnapshot: true,
  flows: true,
  readJournal: true,
  readMetrics: true,
  selectPods: true,
  openServiceProxy: true,
};

export const contract: readonly ContractCase[] = [
  ...faultTypes
    .filter((type) => scopesOf(type).includes("lab"))
    .map((type) => ({
      name: `${type} takes effect and is cleared, or is refused if it is not declared`,
      run: (subject: ContractSubject) => checkFault(type, subject),
    })),
  { name: "a fault ends after its duration, with its session, or by the opposite operation", run: checkEnds },
  { name: "delay, loss and bandwidth on one host end independently", run: checkComposition },
  { name: "operations that are not declared are refused", run: checkOperations },
  { name: "the control plane's journals can be read, or are refused", run: checkJournals },
];

/** A valid fault of any type, made of its descriptor's examples. */
function exampleFault(type: FaultType, target: string): Fault {
  const values = parametersIn(scopeOf(target), type).map((parameter) => [
    parameter.field,
    parameter.example && readParameter(parameter, parameter.example),
  ]);
  return toFault({ type, target, ...Object.fromEntries(values) });
}

async function checkFault(type: FaultType, subject: ContractSubject): Promise<void> {
  const { lab } = subject;
  const { backend, faults } = await lab.capabilities();
  if (faults[type] === undefined) {
    const message = `The ${backend} backend does not support the ${type} fault. It supports ${Object.keys(faults).join(", ")}.`;
    return await assert.rejects(lab.inject(exampleFault(type, subject.node)), { code: "UNIMPLEMENTED", message });
  }
  const probe = await probeOf(type, subject);
  const { fault } = probe;
  await assert.rejects(lab.inject({ ...fault, target: "nobody" }), { code: "NOT_FOUND", message: /"nobody": must be one of/ });
  await lab.inject(fault, { dryRun: true });
  await untilEffect(probe, false);
  assert.deepEqual(await lab.faults(), []);

  const { id = "" } = await lab.inject(fault);
  await untilEffect(probe, true);
  const listed = (await lab.faults()).map((active) => [active.id, active.fault]);
  if (!isLasting(fault)) return assert.deepEqual(listed, []);
  assert.deepEqual(listed, [[id, fault]]);
  assert.deepEqual(await lab.clear({ ids: [id] }), [{ subject: fault.target, text: describeCleared(fault) }]);
  const codes: (string | undefined)[] = [];
  for await (const { code } of lab.events({ sinceMs: 0 })) if (code?.startsWith("fault-")) codes.push(code);
  assert.deepEqual(codes.slice(-2), ["fault-injected", "fault-cleared"]);
  await untilEffect(probe, false);
  assert.deepEqual(await lab.faults(), []);
}

async function checkEnds(subject: ContractSubject): Promise<void> {
  const { lab } = subject;
  const { faults } = await lab.capabilities();
  const probe = await probeOf(faults.pause === undefined ? "kill" : "pause", subject);
  const ended = async (): Promise<void> => {
    await eventually("the fault to leave the list", async () => (await lab.faults()).length === 0);
    await untilEffect(probe, false);
  };
  const session = await lab.openSession();
  await session.inject(probe.fault);
  await untilEffect(probe, true);
  await session.close();
  await ended();

  await lab.inject(probe.fault);
  await untilEffect(probe, true);
  await (probe.fault.type === "pause" ? lab.resume(probe.fault.target) : lab.start(probe.fault.target));
  await ended();

  await lab.inject(probe.fault, { durationMs: 200 });
  await ended();
}

async function checkComposition(subject: ContractSubject): Promise<void> {
  const { lab } = subject;
  const { faults } = await lab.capabilities();
  if (faults.delay === undefined) return;
  const delay = await probeOf("delay", subject);
  const { target } = delay.fault;
  // Mild enough to leave the delay observable.
  const others = [
    { type: "loss", target, lossPercent: 0.01 },
    { type: "bandwidth", target, rateBits: 1e9 },
  ] as const;
  const declared = others.filter(({ type }) => faults[type] !== undefined);
  for (const fault of [delay.fault, ...declared]) await lab.inject(fault);
  for (const { type } of declared) {
    await untilEffect(delay, true);
    assert.equal((await lab.clear({ types: [type] })).length, 1);
  }
  await untilEffect(delay, true);
  assert.equal((await lab.clear({ target })).length, 1);
  await untilEffect(delay, false);
  assert.deepEqual((await lab.status()).links, []);
}

async function checkOperations({ lab }: ContractSubject): Promise<void> {
  const { backend, operations: declared } = await lab.capabilities();
  for (const name of Object.keys(operations) as (keyof LabOperations)[]) {
    if (declared.includes(name)) continue;
    const message = `The ${backend} backend does not support the ${name} operation. It supports ${declared.join(", ")}.`;
    await assert.rejects(name === "scale" ? lab.scale(1) : name === "selectPods" ? lab.selectPods({}) : lab[name]("name", "other"), {
      code: "UNIMPLEMENTED",
      message,
    });
  }
}

async function checkJournals({ lab }: ContractSubject): Promise<void> {
  await assert.rejects(lab.readJournal("store-99", ""), /store-99|does not support/);
  if (!(await lab.capabilities()).operations.includes("readJournal")) return;
  // An earlier case may have restarted the process.
  for (const name of ["store-1", "apiserver-1", "scheduler-1", "controller-manager-1"])
    await eventually(`the journal of ${name}`, async () => {
      const page = await lab.readJournal(name, "").catch(() => undefined);
      return name === "store-1" ? page?.entries.some((entry) => "role" in entry) : Array.isArray(page?.entries);
    });
  if (!(await lab.capabilities()).operations.includes("readMetrics")) return;
  const prefixes = { "store-1": "etcd_", "apiserver-1": "apiserver_", "scheduler-1": "scheduler_", "controller-manager-1": "workqueue_" };
  for (const [name, prefix] of Object.entries(prefixes)) assert.match(await lab.readMetrics(name), new RegExp(`^# TYPE ${prefix}`, "m"));
}

const untilEffect = ({ fault, isInEffect }: Probe, expected: boolean): Promise<unknown> =>
  eventually(
    `${fault.type} on ${fault.target} ${expected ? "to take effect" : "to have no effect"}`,
    async () => (await isInEffect()) === expected,
  );

async function probeOf(type: FaultType, { lab, process: target, node, probes }: ContractSubject): Promise<Probe> {
  const read = async (): Promise<ProcessStatus | undefined> => (await lab.status()).processes.find(({ name }) => name === target);
  const before = await eventually(`${target} to run`, async () => read().then((found) => (found?.state === "running" ? found : undefined)));
  const isReplaced = (now?: ProcessStatus): boolean =>
    now?.state === "running" && (now.pid !== before.pid || now.restarts > before.restarts);
  const isOff = async (): Promise<boolean> => (await lab.status()).nodes.some(({ name, power }) => name === node && power === "off");
  const defaults: Probe[] = [
    { fault: { type: "kill", target, hold: true }, isInEffect: async () => (await read())?.state !== "running" },
    { fault: { type: "pause", target }, isInEffect: async () => (await read())?.state === "paused" },
    { fault: { type: "restart", target }, isInEffect: async () => isReplaced(await read()) },
    { fault: { type: "power-off", target: node }, isInEffect: isOff },
  ];
  const probe = [...probes, ...defaults].find(({ fault }) => fault.type === type);
  assert.ok(probe, `The backend declares ${type}, but its test has no probe for it`);
  return probe;
}
