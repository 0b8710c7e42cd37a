// The searchable timeline of the HTML report. The report inlines this file, so it imports only types.
/// <reference lib="dom" />
import type { TimelineData } from "./timeline-data.js";

/** Only so many rows are in the page at first, and are added at a time. */
const pageLength = 500;
const rowsAbove = 100;

export function drawTimeline(): void {
  const element = <T extends HTMLElement>(id: string): T => document.getElementById(id) as T;
  const { kinds, subjects, rows } = JSON.parse(element("timeline-data").textContent ?? "") as TimelineData;
  const [form, box, body] = [element<HTMLFormElement>("filters"), element("rows"), element("rows").querySelector("tbody") as HTMLElement];
  const [earlier, later] = [element("earlier"), element("later")];
  let matches = rows;
  let [first, last] = [0, 0];

  const rowOf = ([atMs, kind, subject, text]: TimelineData["rows"][number]): HTMLElement => {
    const row = Object.assign(document.createElement("tr"), { className: kinds[kind] });
    for (const cell of [`${(atMs / 1_000).toFixed(3)} s`, kinds[kind], subjects[subject], text]) row.insertCell().textContent = cell ?? "";
    return row;
  };
  const show = (from: number, until: number): void => {
    [first, last] = [Math.max(0, from), Math.min(matches.length, until)];
    body.replaceChildren(...matches.slice(first, last).map(rowOf));
    [earlier.hidden, later.hidden] = [first === 0, last === matches.length];
    element("count").textContent = `${matches.length} of ${rows.length} entries match`;
  };
  const reveal = (position: number): void => {
    box.scrollTop = ((body.children[position - first] as HTMLElement | undefined)?.offsetTop ?? 0) - box.clientHeight / 2;
  };
  const filter = (): void => {
    const values = new FormData(form);
    const words = String(values.get("search")).toLowerCase().split(/\s+/);
    const shown = kinds.map((kind) => values.has(kind));
    matches = rows.filter(([, kind, subject, text]) => {
      const all = shown[kind] && `${subjects[subject]} ${text}`.toLowerCase();
      return all && words.every((word) => (/^-./.test(word) ? !all.includes(word.slice(1)) : all.includes(word)));
    });
  };
  const goTo = (atMs: number): number => {
    const found = matches.findIndex(([ms]) => ms >= atMs);
    const position = found < 0 ? matches.length - 1 : found;
    show(position - rowsAbove, position - rowsAbove + pageLength);
    reveal(position);
    return position;
  };
  const follow = (hash: string): void => {
    form.reset();
    filter();
    body.children[goTo(Number(hash.slice("#at=".length))) - first]?.classList.add("marker");
    form.scrollIntoView();
  };

  form.addEventListener("submit", (event) => event.preventDefault());
  form.addEventListener("input", () => {
    filter();
    show(0, pageLength);
    box.scrollTop = 0;
  });
  earlier.addEventListener("click", () => {
    const position = first;
    show(first - pageLength, last);
    reveal(position);
  });
  later.addEventListener("click", () => show(first, last + pageLength));
  for (const link of document.querySelectorAll<HTMLAnchorElement>('a[href^="#at="]'))
    link.addEventListener("click", () => follow(link.hash));
  // From a line that was found to what happened around it.
  body.addEventListener("dblclick", ({ target }) => {
    const [atMs] = matches[first + ((target as HTMLElement).closest("tr")?.sectionRowIndex ?? 0)] ?? [];
    follow(`#at=${atMs}`);
  });
  if (location.hash.startsWith("#at=")) follow(location.hash);
  else goTo(Number(box.dataset["at"]));
}
