// Creates the runs of Schedules. The garbage collector deletes them with their Schedule.
import type { InformerFactory } from "@lenj/client";
import { type ControllerPorts, defineController, itself, type ReconcileLoop, watch } from "@lenj/controller-runtime";
import { apiVersion, chaosKinds, resourceOf } from "./core/kinds.js";
import { type ObservedSchedule, planSchedule, type ScheduleObject } from "./core/schedule-plan.js";
import type { ChaosObject } from "./core/status.js";

const schedulesOf = ({ metadata: { namespace, ownerReferences = [] } }: ChaosObject): string[] =>
  ownerReferences.filter(({ kind }) => kind === "Schedule").map(({ name }) => `${namespace}/${name}`);

export function createScheduleController(informers: InformerFactory, ports: ControllerPorts): ReconcileLoop {
  const schedules = informers.informer<ScheduleObject>(resourceOf("Schedule"));
  const caches = chaosKinds.map((kind) => ({ kind, informer: informers.informer<ChaosObject>(resourceOf(kind)) }));
  for (const { informer } of caches)
    informer.addIndex("owner", ({ metadata }) => metadata.ownerReferences?.map(({ uid = "" }) => uid) ?? []);
  return defineController<ObservedSchedule>(ports, {
    name: "schedule",
    component: "chaos-mesh",
    resource: schedules.resource,
    apiVersion,
    kind: "Schedule",
    watches: [watch(schedules, itself), ...caches.map(({ informer }) => watch(informer, schedulesOf))],
    observe: (key) => {
      const object = schedules.lister.getByKey(key);
      if (object === undefined || object.metadata.deletionTimestamp !== undefined) return undefined;
      const { uid } = object.metadata;
      const runs = caches.flatMap(({ kind, informer }) =>
        informer.lister.byIndex("owner", uid).map((run) => ({ ...run, apiVersion, kind })),
      );
      return { object, runs, nowMs: ports.clock.wallMs() };
    },
    plan: planSchedule,
  });
}
