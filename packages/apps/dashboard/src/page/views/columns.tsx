// The columns that most tables of objects have.

import type { KubeObject } from "@lenj/client";
import { createdMsOf, refOf } from "../../model/object-ref.js";
import { compareNames } from "../../model/world.js";
import { Age, ObjectLink, TerminatingBadge } from "../ui/basics.js";
import type { Column } from "../ui/table.js";

type Row = { readonly object: KubeObject };

const nameOf = ({ object }: Row): string => object.metadata?.name ?? "";
const namespaceOf = ({ object }: Row): string => object.metadata?.namespace ?? "";

export const uidOf = ({ object }: Row): string | undefined => object.metadata?.uid;
export const byName = (a: Row, b: Row): number => compareNames(namespaceOf(a), namespaceOf(b)) || compareNames(nameOf(a), nameOf(b));

const linkOf = ({ object }: Row) => (
  <span class="tree-name">
    <ObjectLink target={refOf(object)} />
    <TerminatingBadge object={object} />
  </span>
);

export const nameColumn: Column<Row> = { title: "Name", render: linkOf, sortBy: nameOf };
export const namespaceColumn: Column<Row> = { title: "Namespace", width: 130, isOptional: true, render: namespaceOf, sortBy: namespaceOf };
export const ageColumn: Column<Row> = {
  title: "Age",
  width: 76,
  isOptional: true,
  render: ({ object }) => <Age sinceMs={createdMsOf(object)} />,
  sortBy: ({ object }) => -createdMsOf(object),
};
