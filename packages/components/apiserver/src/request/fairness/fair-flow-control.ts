// Priority and fairness: FlowSchemas sort requests into priority levels, each with a share of all seats.
//
// FC1. Every request finds a level: a schema whose level is missing is skipped, and what no schema is about goes to one of last resort.
// FC2. Watches are sorted, too, but hold no seat. Other long-running requests pass unsorted.
// FC3. The level of a lab's `throttle` fault admits nothing. No spec can say that, because a level without seats admits one request.
// Source: k8s.io/apiserver pkg/util/flowcontrol/apf_controller.go.
import type { Clock } from "@lenj/base";
import type { flowcontrolv1 } from "@lenj/proto/k8s";
import type { Registry } from "prom-client";
import type { KubeObject, ObjectReader } from "../../auth/ports.js";
import { type FlowControl, Overloaded } from "../flow-control.js";
import type { Seat } from "../record.js";
import { bySchemaPrecedence, type FlowSchema, flowOf, matchesSchema } from "./classify.js";
import { countRejections, showLevels } from "./level-metrics.js";
import { type LevelLimits, PriorityLevel } from "./priority-level.js";
import { SeatPool } from "./seat-pool.js";

type LevelConfiguration = KubeObject & flowcontrolv1.PriorityLevelConfiguration;

export interface FairFlowControlOptions {
  readonly reader: ObjectReader;
  readonly clock: Clock;
  readonly metrics?: Registry;
  /** Of all levels together. */
  readonly seatsMax: number;
  readonly waitMsMax: number;
}

const group = "flowcontrol.apiserver.k8s.io";
const lastResort = "catch-all";

const levelOf = ({ spec }: FlowSchema): string => spec?.priorityLevelConfiguration?.name ?? "";

export function fairFlowControl(options: FairFlowControlOptions): FlowControl {
  const { reader, seatsMax } = options;
  const configurations = new Map<string, LevelConfiguration>();
  const pool = new SeatPool();
  const open = (limits: LevelLimits): PriorityLevel => new PriorityLevel(limits, { ...options, pool });
  const levels = new Map<string, PriorityLevel>([[lastResort, open({ seats: seatsMax, queuing: undefined })]]);
  if (options.metrics !== undefined) showLevels(options.metrics, levels);
  const rejections = options.metrics && countRejections(options.metrics);
  const known = new Map<string, FlowSchema>();
  let schemas: readonly FlowSchema[] = [];
  const share = (): void => {
    const all = [...configurations.values()];
    const sharesOf = ({ spec }: LevelConfiguration): number => (spec?.limited ?? spec?.exempt)?.nominalConcurrencyShares ?? 0;
    const sum = all.reduce((total, configuration) => total + sharesOf(configuration), 0);
    for (const [name, configuration] of configurations) {
      const limits = limitsOf(configuration, Math.ceil((seatsMax * sharesOf(configuration)) / Math.max(sum, 1)));
      const level = levels.get(name);
      if (level === undefined) levels.set(name, open(limits));
      else level.change(limits);
    }
  };
  reader.observe<LevelConfiguration>({ group, resource: "prioritylevelconfigurations" }, (before, after) => {
    const name = (after ?? before)?.metadata?.name ?? "";
    if (after !== undefined) configurations.set(name, after);
    else configurations.delete(name);
    if (after === undefined && name !== lastResort) {
      levels.get(name)?.close();
      levels.delete(name);
    }
    share();
  });
  reader.observe<FlowSchema>({ group, resource: "flowschemas" }, (before, after) => {
    const name = (after ?? before)?.metadata?.name ?? "";
    if (after !== undefined) known.set(name, after);
    else known.delete(name);
    schemas = [...known.values()].sort(bySchemaPrecedence);
  });
  return {
    admit: (record, signal) => {
      const attributes = record.attributesFor(record.actor);
      if (record.isLongRunning && attributes.verb !== "watch") return { headers: {}, release: () => {} };
      const schema = schemas.find((candidate) => configurations.has(levelOf(candidate)) && matchesSchema(candidate, attributes));
      const name = schema === undefined ? lastResort : levelOf(schema);
      const headers = {
        ...(schema?.metadata?.uid && { "x-kubernetes-pf-flowschema-uid": schema.metadata.uid }),
        ...(configurations.get(name)?.metadata?.uid && {
          "x-kubernetes-pf-prioritylevel-uid": configurations.get(name)?.metadata?.uid ?? "",
        }),
      };
      if (record.isLongRunning) return { headers, release: () => {} };
      const seat = (release: () => void): Seat => ({ headers, release });
      const reject = (error: unknown, reason: string): never => {
        if (error instanceof Overloaded)
          rejections?.inc({ flow_schema: schema?.metadata?.name ?? lastResort, priority_level: name, reason });
        throw error;
      };
      try {
        if (configurations.get(name)?.metadata?.labels?.["lenj.dev/fault"] === "refuse") throw new Overloaded(1);
        const taken = (levels.get(name) as PriorityLevel).take(schema === undefined ? "" : flowOf(schema, attributes), signal);
        return taken instanceof Promise ? taken.then(seat, (error) => reject(error, "time-out")) : seat(taken);
      } catch (error) {
        return reject(error, configurations.get(name)?.spec?.limited?.limitResponse?.type === "Queue" ? "queue-full" : "concurrency-limit");
      }
    },
  };
}

function limitsOf({ spec }: LevelConfiguration, seats: number): LevelLimits {
  if (spec?.type === "Exempt") return { seats: undefined, queuing: undefined };
  const { limitResponse, lendablePercent = 0, borrowingLimitPercent } = spec?.limited ?? {};
  const { type, queuing } = limitResponse ?? {};
  const { queues = 64, handSize = 8, queueLengthLimit = 50 } = queuing ?? {};
  const lendable = Math.round((seats * lendablePercent) / 100);
  // Upstream's default: as many as there are.
  const borrowable = borrowingLimitPercent == null ? Number.POSITIVE_INFINITY : Math.round((seats * borrowingLimitPercent) / 100);
  return { seats, lendable, borrowable, queuing: type === "Queue" ? { queues, handSize, queueLengthLimit } : undefined };
}
