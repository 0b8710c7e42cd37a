// Views that list objects of any kind, with the columns that the API server gives to `kubectl get`.
import { groupBy } from "@lenj/base";
import type { KubeObject, ServedResource } from "@lenj/client";
import { formatKind, parseKind, podRef } from "../../model/object-ref.js";
import { compareNames } from "../../model/world.js";
import { type ResourceTable, watchTable } from "../../protocol/reads.js";
import { useCluster, useLatest } from "../app/hooks.js";
import { filter, namespace, navigate, route } from "../app/router.js";
import { Badge, ObjectLink, Page, type Tone } from "../ui/basics.js";
import { Loading } from "../ui/sources.js";
import { type Column, Table } from "../ui/table.js";
import { Tabs } from "../ui/tabs.js";
import { ageColumn, byName, nameColumn, namespaceColumn, uidOf } from "./columns.js";
import { ServiceList } from "./services.js";

type Row = ResourceTable["rows"][number];

const definitionKind = "CustomResourceDefinition.apiextensions.k8s.io";
const statusTones = new Map(
  Object.entries<Tone>({ Bound: "good", Active: "good", Available: "good", Pending: "warn", Lost: "bad", Failed: "bad" }),
);

export const Services = () => (
  <Page title="Services" description="A Service sends traffic only to its ready endpoints.">
    <KindTabs kinds={["Service", "Ingress.networking.k8s.io", "NetworkPolicy.networking.k8s.io", "EndpointSlice.discovery.k8s.io"]} />
  </Page>
);

export const Volumes = () => (
  <Page title="Volumes" description="A pod mounts a PersistentVolumeClaim, which is bound to a PersistentVolume.">
    <KindTabs kinds={["PersistentVolumeClaim", "PersistentVolume", "StorageClass.storage.k8s.io"]} />
  </Page>
);

export const Configuration = () => (
  <Page title="Configuration" description="The settings, identities and limits of workloads.">
    <KindTabs
      kinds={[
        "ConfigMap",
        "Secret",
        "ServiceAccount",
        "HorizontalPodAutoscaler.autoscaling",
        "PodDisruptionBudget.policy",
        "ResourceQuota",
      ]}
    />
  </Page>
);

export function CustomResources() {
  const { value: definitions } = useLatest(watchTable, parseKind(definitionKind));
  const names = new Set(definitions?.rows.map(({ object }) => object.metadata?.name));
  const kinds = useCluster().kinds.value?.filter(({ resource, group }) => names.has(`${resource}.${group}`));
  return (
    <Page title="Custom resources" description="The kinds that CustomResourceDefinitions add to the API.">
      {definitions && kinds ? <KindTabs kinds={[...kinds.map(formatKind).sort(), definitionKind]} /> : <Loading />}
    </Page>
  );
}

export function AllResources() {
  const kind = route.value.params["kind"] ?? "Namespace";
  const served = (useCluster().kinds.value ?? []).filter(({ verbs }) => verbs.includes("watch"));
  const option = (one: ServedResource) => (
    <option key={one.kind} value={formatKind(one)}>
      {one.kind}
    </option>
  );
  const picker = (
    <label class="check">
      Kind
      <select value={kind} onChange={({ currentTarget }) => navigate({ params: { kind: currentTarget.value } })}>
        {[...groupBy(served, ({ group }) => group || "core")].map(([group, kinds]) => (
          <optgroup key={group} label={group}>
            {kinds.sort((a, b) => compareNames(a.kind, b.kind)).map(option)}
          </optgroup>
        ))}
      </select>
    </label>
  );
  return (
    <Page title="All resources" description="Every kind that the API server stores." actions={picker}>
      <KindTable key={kind} kind={kind} />
    </Page>
  );
}

function KindTabs({ kinds }: { kinds: readonly string[] }) {
  const selected = kinds.find((kind) => kind === route.value.params["kind"]) ?? kinds[0] ?? "";
  const tabs = kinds.map((id) => ({ id, title: parseKind(id).kind }));
  return (
    <Tabs label="Kinds" tabs={tabs} selected={selected} onSelect={(kind) => navigate({ params: { kind } })}>
      {selected === "Service" ? <ServiceList /> : <KindTable kind={selected} />}
    </Tabs>
  );
}

function KindTable({ kind }: { kind: string }) {
  const ref = parseKind(kind);
  const { value: table } = useLatest(watchTable, { ...ref, namespace: namespace.value });
  const all = table?.rows ?? [];
  const columns: Column<Row>[] = [
    nameColumn,
    ...(all[0]?.object.metadata?.namespace ? [namespaceColumn] : []),
    ...(table?.columns ?? []).flatMap((title, index) => serverColumn(title, index, all)),
    ...(kind === "PersistentVolumeClaim"
      ? [{ title: "Used by", width: 150, isOptional: true, render: ({ object }: Row) => <UsedBy claim={object} /> }]
      : []),
    ageColumn,
  ];
  const rows = table?.rows.filter(({ object, cells }) => filter.value(object.metadata, ...cells)).sort(byName);
  const empty = all.length === 0 ? `There is no ${ref.kind}${namespace.value && ` in namespace ${namespace.value}`}.` : undefined;
  return <Table label={ref.kind} rows={rows} keyOf={uidOf} columns={columns} empty={empty} />;
}

/** As wide as its text, and left out if it has no value in any row. */
function serverColumn(title: string, index: number, rows: readonly Row[]): Column<Row>[] {
  const textOf = ({ cells }: Row): string => (cells[index] ?? "").replace(/^<unset>$/, "");
  const characters = rows.reduce((most, row) => Math.max(most, textOf(row).length), 0);
  const badgeOf = (row: Row) => textOf(row) && <Badge tone={statusTones.get(textOf(row)) ?? "muted"}>{textOf(row)}</Badge>;
  const width = Math.min(200, 44 + 7 * Math.max(title.length, characters));
  return characters === 0 ? [] : [{ title, width, isOptional: index > 0, render: title === "Status" ? badgeOf : textOf, sortBy: textOf }];
}

function UsedBy({ claim: { metadata } }: { claim: KubeObject }) {
  const [first, ...others] = useCluster().pods.value.filter(
    (pod) => pod.namespace === metadata?.namespace && pod.claims.includes(metadata.name ?? ""),
  );
  return (
    first && (
      <>
        <ObjectLink target={podRef(first)} />
        {others.length > 0 && ` +${others.length}`}
      </>
    )
  );
}
