// Time zones by their names in the tz database.
import { attempt } from "../errors.js";

const threeLetterZones = ["CET", "EET", "EST", "GMT", "HST", "MET", "MST", "PRC", "ROC", "ROK", "UCT", "UTC", "WET"];

/** Intl also takes any letter case, offsets, and legacy names such as PST that the tz database does not have. */
export function isTZDatabaseName(name: string): boolean {
  if (!/^[A-Z][\w+-]*(\/[A-Z][\w+-]*)*$/.test(name) || name.startsWith("SystemV/")) return false;
  if (name.length === 3) return threeLetterZones.includes(name);
  const canonical = attempt(() => new Intl.DateTimeFormat("en-US", { timeZone: name }).resolvedOptions().timeZone);
  if (canonical === undefined) return false;
  if (canonical.toLowerCase() === name.toLowerCase()) return canonical === name;
  // Intl does not tell how an alias is spelled. Only one has a word in capitals.
  return name === "NZ-CHAT" || !/[A-Z]{4}/.test(name);
}
