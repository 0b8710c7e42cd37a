import { type JournalReader, journalPath } from "@lenj/base/journal";
import type { NonResourceHandler } from "./front.js";
import { sendDocument } from "./respond.js";

/** The pipeline authorizes the path as a non-resource URL. Of the default roles, only cluster-admin grants it. */
export function withJournalRoute(others: NonResourceHandler, journal: JournalReader): NonResourceHandler {
  return async (exchange, answer, record) => {
    if (exchange.path !== journalPath || exchange.method !== "GET") return others(exchange, answer, record);
    await sendDocument(answer, 200, journal.read(exchange.query.get("cursor")));
    return true;
  };
}
