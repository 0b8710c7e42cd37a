import { formatTime } from "@lenj/apimachinery";

/** RFC 3339 with the offset that the zone has then, such as "2026-03-29T03:00:00+02:00". */
export function formatScheduledTime(atMs: number, timeZone?: string): string {
  // The first use of Intl costs a process 5 MB.
  if (timeZone === undefined) return formatTime(atMs);
  const format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
  const name = format.formatToParts(atMs).find(({ type }) => type === "timeZoneName")?.value ?? "GMT";
  const [, sign, hours = "0", minutes = "0"] = /^GMT([+-])(\d+):(\d+)/.exec(name) ?? [];
  const offsetMs = (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  return `${new Date(atMs + offsetMs).toISOString().slice(0, 19)}${offsetMs === 0 ? "Z" : name.slice("GMT".length)}`;
}
