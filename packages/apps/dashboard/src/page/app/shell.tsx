// The frame of the page: header, navigation, the current view, the selected object, and the host page's slots.
import { Fragment } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { parseRef } from "../../model/object-ref.js";
import { CreateDialog } from "../detail/dialogs.js";
import { ObjectDetail } from "../detail/object-detail.js";
import { Empty, ErrorBoundary, IconButton, Marked, PageFilters } from "../ui/basics.js";
import { Icon } from "../ui/icon.js";
import { FreshnessNotice, Sources } from "../ui/sources.js";
import { Toasts } from "../ui/toasts.js";
import type { Extensions, View } from "./extensions.js";
import { useCluster, useObjects, useShortcuts } from "./hooks.js";
import { hrefToView, namespace, navigate, route, search } from "./router.js";
import { theme, toggleTheme } from "./theme.js";

const groupOrder = ["Cluster", "Resources", "Control plane", "Chaos"];

export function Shell({ views = [], tabs = [], header: Controls, dock: Dock, side: Side, lostText = "" }: Extensions) {
  const [isCreating, setCreating] = useState(false);
  const [isMenuOpen, setMenuOpen] = useState(false);
  const main = useRef<HTMLElement>(null);
  const { generation, isLabStale } = useCluster();
  const { view: id, params } = route.value;
  const view = id === "" ? views[0] : views.find((one) => one.id === id);
  const target = parseRef(params["object"] ?? "");
  useEffect(() => {
    document.title = `${view?.title ?? "Not found"} · Lenj`;
  }, [view]);
  useShortcuts(({ key }) => {
    if (key === "t") toggleTheme();
    if (key === "Escape") setMenuOpen(false);
  });
  return (
    <div class="app" data-stale={isLabStale.value || undefined}>
      <header class="top-bar">
        <button type="button" class="button skip" onClick={() => main.current?.focus()}>
          Skip to content
        </button>
        <span class="menu-toggle">
          <IconButton icon="menu" label="Menu" aria-expanded={isMenuOpen} onClick={() => setMenuOpen(!isMenuOpen)} />
        </span>
        <h1>
          <Icon name="raft" />
          <span>Lenj</span>
        </h1>
        <HealthSummary />
        {Controls && (
          <div class="top-controls">
            <Controls />
          </div>
        )}
        <button type="button" class="button" onClick={() => setCreating(true)}>
          <Icon name="plus" />
          Create
        </button>
        <IconButton icon={theme.value === "dark" ? "sun" : "moon"} label="Switch between light and dark (t)" onClick={toggleTheme} />
      </header>
      <Navigation views={views} current={view} isOpen={isMenuOpen} onNavigate={() => setMenuOpen(false)} />
      <div class="app-center">
        <main ref={main} tabIndex={-1}>
          <ClusterNotice lostText={lostText} />
          <div key={generation.value} class="panes" data-split={target && ""}>
            <div class="view">
              <PageFilters.Provider value={view?.isFiltered && <Filters />}>
                <ErrorBoundary key={id}>
                  <Sources>{view ? <view.component /> : <Empty title={`There is no view "${id}"`} />}</Sources>
                </ErrorBoundary>
              </PageFilters.Provider>
            </div>
            {target && <ObjectDetail key={params["object"]} target={target} tabs={tabs} />}
          </div>
          <Toasts />
        </main>
        {Dock && <Dock />}
      </div>
      <div class="app-side">{Side && <Side />}</div>
      {isCreating && <CreateDialog onClose={() => setCreating(false)} />}
    </div>
  );
}

function ClusterNotice({ lostText }: { lostText: string }) {
  const { connection, freshness } = useCluster();
  return <FreshnessNotice freshness={freshness.value} advice={connection.value.state === "live" ? "" : lostText} />;
}

function Navigation(props: { views: readonly View[]; current: View | undefined; isOpen: boolean; onNavigate: () => void }) {
  const { views, current, isOpen, onNavigate } = props;
  const groups = views.map(({ group }) => group);
  return (
    <nav class="sidebar" aria-label="Views" data-open={isOpen || undefined}>
      {[...new Set([...groupOrder.filter((group) => groups.includes(group)), ...groups])].map((group) => (
        <Fragment key={group}>
          <p>{group}</p>
          {views
            .filter((view) => view.group === group)
            .map((view) => (
              <a key={view.id} href={hrefToView(view.id)} aria-current={view === current && "page"} onClick={onNavigate}>
                <Icon name={view.icon} />
                {view.title}
              </a>
            ))}
        </Fragment>
      ))}
    </nav>
  );
}

function HealthSummary() {
  const { findings, freshness, nodes, pods } = useCluster();
  const { 0: worst, length } = findings.value;
  const expected = pods.value.filter(({ state }) => state !== "done");
  return (
    <div class="health-summary">
      <a id="health" href={hrefToView("health")} data-tone={worst?.tone ?? "good"}>
        <Icon name={worst === undefined ? "check" : worst.tone === "bad" || worst.tone === "warn" ? "alert" : "clock"} />
        <span role="status">
          <Marked text={worst?.text ?? "Healthy"} />
        </span>
        {length > 1 && <b> +{length - 1}</b>}
      </a>
      {freshness.value.state === "live" && (
        <span id="counts">
          {nodes.value.filter(({ isReady }) => isReady).length}/{nodes.value.length} nodes ·{" "}
          {expected.filter(({ state }) => state === "ready").length}/{expected.length} pods Ready
        </span>
      )}
    </div>
  );
}

function Filters() {
  const { value: namespaces = [] } = useObjects({ group: "", kind: "Namespace" });
  const names = new Set(["", namespace.value, ...namespaces.map(({ metadata }) => metadata?.name ?? "")].sort());
  const box = useRef<HTMLInputElement>(null);
  useShortcuts((event) => {
    if (event.key !== "/") return;
    event.preventDefault();
    box.current?.focus();
  });
  return (
    <search class="filters">
      <select
        aria-label="Namespace"
        value={namespace.value}
        onChange={({ currentTarget }) => navigate({ params: { ns: currentTarget.value } })}
      >
        {[...names].map((name) => (
          <option key={name} value={name}>
            {name || "All namespaces"}
          </option>
        ))}
      </select>
      <input
        ref={box}
        type="search"
        aria-label="Search"
        placeholder="Search text or label=value"
        value={search.value}
        onInput={({ currentTarget }) => navigate({ params: { q: currentTarget.value } }, { replace: true })}
      />
    </search>
  );
}
