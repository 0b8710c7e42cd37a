import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { itemsOf, type List, pathOf } from "../api/api.js";
import { flagReference } from "../api/targets.js";
import type { Invocation } from "../cli/invocation.js";
import { allNamespacesFlag, noHeadersFlag, outputFlags, type Subcommand } from "../cli/subcommand.js";
import { formatEventAge, lastSeenMs } from "../describe/events.js";
import { formatRows } from "../print/columns.js";
import { sortBy } from "../print/order.js";

export const events: Subcommand = {
  name: "events",
  summary: "List events, oldest first",
  flags: {
    "--for=TYPE/NAME": "only the events of one object",
    "--types=TYPES": "only Normal or Warning events",
    "-w, --watch": "keep printing new events",
    ...allNamespacesFlag,
    ...noHeadersFlag,
    ...outputFlags,
  },
  async run(call) {
    const { flags, io, printer } = call;
    const types = flags.list("types").map((type) => type.toLowerCase());
    if (types.some((type) => type !== "normal" && type !== "warning")) throw new Error("valid --types are Normal or Warning");
    const isWanted = ({ type = "" }: corev1.Event): boolean => types.length === 0 || types.includes(type.toLowerCase());
    const widths: number[] = [];
    const print = (items: readonly corev1.Event[]): void => {
      if (printer !== undefined) return io.stdout(printer({ apiVersion: "v1", kind: "EventList", metadata: {}, items }));
      const rows = items.map((event) => cellsOf(event, io.clock.wallMs()));
      if (widths.length === 0 && !flags.is("no-headers")) rows.unshift(["NAMESPACE", "LAST SEEN", "TYPE", "REASON", "OBJECT", "MESSAGE"]);
      io.stdout(
        formatRows(
          rows.map((row) => row.slice(call.scope === undefined ? 0 : 1)),
          widths,
        ),
      );
    };

    const address = { type: resources.events, namespace: call.scope };
    const fieldSelector = await subjectSelector(call);
    const list = await call.api.json<List<corev1.Event>>("GET", pathOf(address, { fieldSelector }));
    const found = sortBy(itemsOf(list).filter(isWanted), lastSeenMs);
    if (found.length > 0) print(found);
    else if (!flags.is("watch")) call.warn(call.scope === undefined ? "No events found." : `No events found in ${call.scope} namespace.`);
    if (!flags.is("watch")) return;
    for await (const { type, object } of call.api.watch<corev1.Event>(address, {
      fieldSelector,
      resourceVersion: list.metadata?.resourceVersion,
    }))
      if (type !== "DELETED" && isWanted(object)) print([object]);
  },
};

async function subjectSelector(call: Invocation): Promise<string | undefined> {
  if (!call.flags.has("for")) return undefined;
  const { type, name } = await flagReference(call, "for");
  return `involvedObject.kind=${type.kind},involvedObject.name=${name}`;
}

function cellsOf(event: corev1.Event, nowMs: number): string[] {
  const { metadata, type = "", reason = "", involvedObject, message = "" } = event;
  return [
    metadata.namespace ?? "",
    formatEventAge(event, nowMs),
    type,
    reason,
    `${involvedObject.kind}/${involvedObject.name}`,
    message.trim(),
  ];
}
