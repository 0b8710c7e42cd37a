// A sortable table that renders only the rows near the viewport, and only the optional columns that fit.
import type { ComponentChildren } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import { sortRows } from "../../model/sort-rows.js";
import { orderOf, type SortValue } from "../../model/sort-values.js";
import { useWidth } from "../app/hooks.js";
import { Missing } from "./sources.js";

/** As in styles/table.css. */
const rowPixels = 38;
/** Rendered beyond both edges, so that Tab always finds the next row. */
const spareRows = 8;
const flexiblePixels = 250;

export interface Column<Row> {
  readonly title: string;
  /** One line. Plain text also becomes the cell's tooltip. */
  readonly render: (row: Row) => ComponentChildren;
  /** In pixels. Columns without a width share the rest. */
  readonly width?: number;
  /** What a column without a width needs before optional columns are shown. */
  readonly widthMin?: number;
  readonly sortBy?: (row: Row) => SortValue;
  /** Left out of a narrow table, beginning with the widest. */
  readonly isOptional?: boolean;
}

export interface TableProps<Row> {
  readonly label: string;
  /** Undefined while loading. */
  readonly rows: readonly Row[] | undefined;
  readonly keyOf: (row: Row) => string | number | undefined;
  readonly columns: readonly Column<Row>[];
  readonly empty?: ComponentChildren;
  /** For the rows of a tree, which are sorted among their siblings. */
  readonly depthOf?: (row: Row) => number;
}

export function Table<Row>({
  label,
  rows,
  keyOf,
  columns,
  depthOf = () => 0,
  empty = "Nothing matches the namespace and the search.",
}: TableProps<Row>) {
  const frame = useRef<HTMLDivElement>(null);
  const available = useWidth(frame);
  const shown = useMemo(() => fitColumns(columns, available), [columns, available]);
  const [topRow, setTopRow] = useState(0);
  const [order, setOrder] = useState({ title: "", sign: 1 });
  const sortBy = columns.find(({ title }) => title === order.title)?.sortBy;
  const sorted = useMemo(() => {
    if (sortBy === undefined || rows === undefined) return rows ?? [];
    const compare = orderOf(rows.map(sortBy));
    return sortRows(rows, (a, b) => order.sign * compare(sortBy(a), sortBy(b)), depthOf);
  }, [rows, sortBy, order]);
  const count = Math.ceil(innerHeight / rowPixels) + 2 * spareRows;
  const first = Math.max(0, Math.min(topRow - spareRows, sorted.length - count));
  const below = Math.max(0, sorted.length - first - count);
  return (
    <div ref={frame} class="table" onScroll={({ currentTarget }) => setTopRow(Math.floor(currentTarget.scrollTop / rowPixels))}>
      <table aria-label={label} aria-rowcount={sorted.length + 1}>
        <thead>
          <tr aria-rowindex={1}>
            {shown.map(({ title, width, sortBy: canSort }) => (
              <th
                key={title}
                scope="col"
                style={{ width: width === undefined ? undefined : `${width}px` }}
                aria-sort={title === order.title ? (order.sign > 0 ? "ascending" : "descending") : undefined}
              >
                {canSort ? (
                  <button type="button" onClick={() => setOrder({ title, sign: title === order.title ? -order.sign : 1 })}>
                    {title}
                  </button>
                ) : (
                  title
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody style={{ "--above": `${first * rowPixels}px`, "--below": `${below * rowPixels}px` }}>
          {sorted.slice(first, first + count).map((row, index) => (
            <MemoizedRow key={keyOf(row)} row={row} index={first + index} columns={shown} />
          ))}
        </tbody>
      </table>
      {sorted.length === 0 && <div class="empty">{rows === undefined ? <Missing /> : empty}</div>}
    </div>
  );
}

type RowProps<Row> = { readonly row: Row; readonly index: number; readonly columns: readonly Column<Row>[] };

/** Scrolling renders only the rows that come into view. */
function MemoizedRow<Row>({ row, index, columns }: RowProps<Row>) {
  return useMemo(() => <TableRow row={row} index={index} columns={columns} />, [row, index, columns]);
}

function TableRow<Row>({ row, index, columns }: RowProps<Row>) {
  return (
    <tr aria-rowindex={index + 2}>
      {columns.map(({ title, render }) => {
        const content = render(row);
        return (
          <td key={title} title={typeof content === "string" ? content : undefined}>
            {content}
          </td>
        );
      })}
    </tr>
  );
}

function fitColumns<Row>(columns: readonly Column<Row>[], available: number): readonly Column<Row>[] {
  const widthOf = ({ widthMin = flexiblePixels, width = widthMin }: Column<Row>): number => width;
  const widest = columns
    .filter(({ isOptional }) => isOptional)
    .sort((a, b) => widthOf(a) - widthOf(b))
    .at(-1);
  if (widest === undefined || columns.reduce((sum, column) => sum + widthOf(column), 0) <= available) return columns;
  return fitColumns(
    columns.filter((column) => column !== widest),
    available,
  );
}
