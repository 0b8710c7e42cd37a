// Workloads as a tree of owners.
import { useState } from "preact/hooks";
import { nodeRef } from "../../model/object-ref.js";
import type { Filter } from "../../model/search.js";
import { flattenTree, type TreeNode, type TreeRow } from "../../model/workloads.js";
import { useCluster } from "../app/hooks.js";
import { filter } from "../app/router.js";
import { Age, Badge, IconButton, Name, ObjectLink, Page, RevisionBadge } from "../ui/basics.js";
import { type Column, Table } from "../ui/table.js";

/** An owner sorts by the restarts of all its pods. */
const restartsOf = ({ pod, children }: TreeNode): number => children.reduce((sum, child) => sum + restartsOf(child), pod?.restarts ?? 0);

const columns: readonly Column<TreeRow>[] = [
  {
    title: "Status",
    width: 156,
    render: ({ node }) => node.status && <Badge tone={node.tone}>{node.status}</Badge>,
    sortBy: ({ node }) => node.status,
  },
  { title: "Ready", width: 76, isOptional: true, render: ({ node }) => node.ready, sortBy: ({ node }) => node.ready },
  { title: "Restarts", width: 80, isOptional: true, render: ({ node }) => node.pod?.restarts, sortBy: ({ node }) => restartsOf(node) },
  {
    title: "Namespace",
    width: 104,
    isOptional: true,
    render: ({ node, depth }) => depth === 0 && node.ref.namespace,
    sortBy: ({ node }) => node.ref.namespace ?? "",
  },
  {
    title: "Node",
    width: 80,
    isOptional: true,
    render: ({ node: { pod } }) => pod?.node && <ObjectLink target={nodeRef(pod.node)} />,
    sortBy: ({ node }) => node.pod?.node ?? "",
  },
  { title: "Images", width: 150, isOptional: true, render: ({ node }) => <Name text={node.images} />, sortBy: ({ node }) => node.images },
  {
    title: "Age",
    width: 68,
    isOptional: true,
    render: ({ node }) => <Age sinceMs={node.createdMs} />,
    sortBy: ({ node }) => -node.createdMs || 0,
  },
];

export function Workloads() {
  const { tree, isSynced } = useCluster();
  return (
    <Page title="Workloads" description="Each object is listed below the controller that owns it.">
      <OwnershipTree label="Workloads" roots={isSynced.value ? tree.value.roots : undefined} matches={filter.value} />
    </Page>
  );
}

export function OwnershipTree({
  label,
  roots,
  matches = () => true,
}: {
  label: string;
  roots: readonly TreeNode[] | undefined;
  matches?: Filter;
}) {
  const [collapsed, setCollapsed] = useState<ReadonlySet<string>>(new Set());
  const toggle = (id: string): void =>
    setCollapsed(new Set(collapsed.has(id) ? [...collapsed].filter((other) => other !== id) : [...collapsed, id]));
  const isMatch = ({ ref, labels, status, images, pod }: TreeNode): boolean =>
    matches({ ...ref, labels }, ref.kind, status, images, pod?.node);
  const name = ({ node: { id, ref, children, revision }, depth }: TreeRow) => (
    <span class="tree-name" style={{ "--depth": depth }} data-depth={depth}>
      <span class="tree-toggle">
        {children.length > 0 && (
          <IconButton icon="chevron" label={`Objects of ${ref.name}`} aria-expanded={!collapsed.has(id)} onClick={() => toggle(id)} />
        )}
      </span>
      <span class="kind">{ref.kind}</span> <ObjectLink target={ref} /> <RevisionBadge revision={revision} />
    </span>
  );
  return (
    <Table
      label={label}
      rows={roots && flattenTree(roots, isMatch, collapsed)}
      keyOf={({ node }) => node.id}
      depthOf={({ depth }) => depth}
      columns={[{ title: "Name", widthMin: 306, render: name, sortBy: ({ node }) => node.ref.name }, ...columns]}
      empty={roots?.length === 0 ? "There are no workloads yet. Add one with Create." : undefined}
    />
  );
}
