// How components read the cluster. Parameters are compared as JSON, so they need no memoization.
// Each read is repeated after a failure, and reports its freshness to the enclosing `Sources`.
import { messageOf } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import { createContext, type RefObject } from "preact";
import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Freshness, live, loading } from "../../model/freshness.js";
import type { Query, Stream } from "../../protocol/calls.js";
import { type ObjectSelection, watchObjects } from "../../protocol/reads.js";
import type { DataSource } from "../../protocol/source.js";
import type { ClusterState } from "./cluster-state.js";
import { applyChanges, follow, type Loaded, load } from "./follow.js";
import { useFreshness } from "./sources.js";

export const ClusterContext = createContext<ClusterState | undefined>(undefined);

export function useCluster(): ClusterState {
  const cluster = useContext(ClusterContext);
  if (cluster === undefined) throw new Error("The component is outside of mountDashboard");
  return cluster;
}

export const useSource = (): DataSource => useCluster().source;

/** Runs again on `reload`, or when `version` changes, but never twice at once. The previous value stays meanwhile. */
export function useQuery<Params, Result>(
  query: Query<Params, Result>,
  params: NoInfer<Params>,
  version?: unknown,
): Loaded<Result | undefined> & { readonly loadedMs: number; readonly reload: () => void } {
  const source = useSource();
  const key = JSON.stringify([query.name, params]);
  const [state, setState] = useState<Loaded<Result | undefined> & { key: string; loadedMs: number }>();
  const current = state?.key === key ? state : { value: undefined, freshness: loading, loadedMs: 0 };
  const [reloads, setReloads] = useState(0);
  const run = JSON.stringify([version, reloads]);
  const last = useRef<{ key: string; run: string; isRunning: boolean; stop?: () => void } | undefined>(undefined);
  useEffect(() => {
    if (last.current?.key === key && (last.current.isRunning || last.current.run === run)) return;
    last.current?.stop?.();
    const own: typeof last.current = (last.current = { key, run, isRunning: true });
    own.stop = load(source, query, params, current, (loaded) => {
      own.isRunning = loaded.freshness.state !== "live";
      setState({ ...loaded, key, loadedMs: own.isRunning ? current.loadedMs : Date.now() });
    });
  });
  useEffect(() => () => last.current?.stop?.(), []);
  useFreshness(current.freshness);
  return { ...current, reload: () => setReloads((count) => count + 1) };
}

/** `endText` says why the stream may end. Without it, the value is simply complete then. */
export function useStream<Params, Item, T>(
  stream: Stream<Params, Item>,
  params: NoInfer<Params>,
  reduce: (value: T, item: Item) => T,
  initial: T,
  endText?: string,
): Loaded<T> {
  const source = useSource();
  const key = JSON.stringify([stream.name, params]);
  const [state, setState] = useState<Loaded<T> & { key: string }>();
  useEffect(() => follow(source, stream, params, { initial, reduce }, (loaded) => setState({ ...loaded, key })), [key]);
  const current = state?.key === key ? state : { value: initial, freshness: loading };
  const ended: Freshness = endText === undefined ? live : { state: "gone", reason: endText };
  useFreshness(current.freshness.state === "gone" ? ended : current.freshness);
  return current;
}

export const useLatest = <Params, Item>(stream: Stream<Params, Item>, params: NoInfer<Params>): Loaded<Item | undefined> =>
  useStream<Params, Item, Item | undefined>(stream, params, (_, item) => item, undefined);

export const useObjects = <T extends KubeObject>(selection: ObjectSelection): Loaded<readonly T[] | undefined> =>
  useStream(watchObjects, selection, applyChanges<T>, undefined);

/** The state of a form's request. `submit` does nothing while one is running. */
export function useSubmit(): {
  readonly isBusy: boolean;
  readonly error?: string;
  readonly submit: (work: () => Promise<unknown>) => void;
} {
  const [state, setState] = useState<{ isBusy: boolean; error?: string }>({ isBusy: false });
  const submit = (work: () => Promise<unknown>): void => {
    if (state.isBusy) return;
    setState({ isBusy: true });
    work().then(
      () => setState({ isBusy: false }),
      (error: unknown) => setState({ isBusy: false, error: messageOf(error) }),
    );
  };
  return { ...state, submit };
}

/**
 * Handles keys that are meant for the page: not for a form control, an editor, a dialog or the browser.
 * While the page has an element with `data-expects-text`, users may type without having focused it, so no character is a shortcut.
 */
export function useShortcuts(onKey: (event: KeyboardEvent) => void): void {
  useLayoutEffect(() => {
    const listener = (event: KeyboardEvent): void => {
      const isTaken = event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey;
      const isText = event.key.length === 1 && document.querySelector("[data-expects-text]") !== null;
      if (!isTaken && !isText && !(event.target as Element).closest("input, textarea, select, dialog, [contenteditable]")) onKey(event);
    };
    document.addEventListener("keydown", listener);
    return () => document.removeEventListener("keydown", listener);
  }, [onKey]);
}

/** The element's inner width in pixels. It keeps its last value while the element is hidden. */
export function useWidth(element: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const measure = (): void => setWidth((last) => element.current?.clientWidth || last);
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    if (element.current !== null) observer.observe(element.current);
    measure();
    return () => observer.disconnect();
  }, [element]);
  return width;
}
