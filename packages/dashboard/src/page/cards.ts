// The control plane: a card for every process that is not on a node. Stores show their log.
import type { LabStatus, ProcessStatus } from "@lenj/lab/api/control";
import { element, find, keep, setAttribute, setText } from "./dom.js";

/** Last entries of the log that are drawn. */
const entriesShown = 16;

const groups: Readonly<Record<string, (process: ProcessStatus) => boolean>> = {
  deciders: ({ kind }) => deciders.includes(kind),
  servers: ({ kind }) => kind === "apiserver",
  others: ({ kind, name }) => ![...deciders, "apiserver", "store"].includes(kind) && !name.includes("/"),
};
const deciders: readonly string[] = ["scheduler", "controller-manager"];

export function showControlPlane({ processes }: LabStatus): void {
  const stores = processes.filter(({ kind }) => kind === "store");
  const newest = Math.max(0, ...stores.map(({ store }) => store?.commit ?? 0));
  const cards = keep(find("stores"), stores, ({ name }) => name, makeStore);
  for (const process of stores) showStore(cards.get(process.name) as HTMLElement, process, newest);
  for (const [group, isIn] of Object.entries(groups)) {
    const members = processes.filter(isIn);
    const made = keep(find(group), members, ({ name }) => name, makeProcess);
    for (const process of members) showProcess(made.get(process.name) as HTMLElement, process);
  }
}

/** Pods without a node wait with the scheduler. */
const makeProcess = ({ name, kind }: ProcessStatus): HTMLElement =>
  element(
    "button",
    { class: "card", type: "button", "data-thing": name, "aria-pressed": "false" },
    element("span", { class: "name" }, name),
    element("span", { class: "detail" }),
    ...(kind === "scheduler" ? [element("span", { class: "room waiting" })] : []),
  );

function showProcess(card: HTMLElement, { state, restarts }: ProcessStatus): void {
  setAttribute(card, "data-is", stateOf(state));
  setText(card.children[1] as Node, `${wordsOf(state)}${restarts === 0 ? "" : ` · restarted ${restarts}×`}`);
}

const stateOf = (state: ProcessStatus["state"]): string | undefined =>
  state === "running" ? undefined : state === "paused" ? "paused" : "down";

const wordsOf = (state: ProcessStatus["state"]): string =>
  ({ running: "runs", paused: "paused", backoff: "exited, restarting", held: "held down", stopped: "stopped" })[state];

const makeStore = ({ name }: ProcessStatus): HTMLElement =>
  element(
    "button",
    { class: "card store", type: "button", "data-thing": name, "aria-pressed": "false" },
    element("span", { class: "role" }),
    element("span", { class: "name" }, name),
    element("span", { class: "log", "aria-hidden": "true" }, ...Array.from({ length: entriesShown }, () => element("i"))),
    element("span", { class: "detail" }),
  );

function showStore(card: HTMLElement, { state, store }: ProcessStatus, newest: number): void {
  const [role, , log, detail] = [...card.children] as [HTMLElement, HTMLElement, HTMLElement, HTMLElement];
  const isWell = state === "running" && store !== undefined;
  setAttribute(card, "data-is", stateOf(state) ?? (isWell && store.hasLeader ? undefined : "unwell"));
  setAttribute(card, "data-leads", isWell && store.role === "leader" ? "" : undefined);
  setText(role, state !== "running" ? wordsOf(state) : store === undefined ? "silent" : store.role);
  setText(
    detail,
    store === undefined ? "no response" : `term ${store.term} · entry ${store.applied}${store.lag === 0 ? "" : ` · ${store.lag} behind`}`,
  );
  showLog(log, store?.applied ?? Number(log.dataset["applied"] ?? 0), newest);
}

/** All stores show the same entries, the newest of the cluster at the right: what a store lacks is hollow. */
function showLog(log: HTMLElement, applied: number, newest: number): void {
  const before = Number(log.dataset["applied"] ?? applied);
  [...log.children].forEach((cell, position) => {
    const entry = newest - entriesShown + 1 + position;
    setAttribute(cell, "data-is", entry > applied ? "missing" : entry > before ? "new" : undefined);
  });
  log.dataset["applied"] = String(applied);
}
