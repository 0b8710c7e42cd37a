import { Client } from "pg";
import type { ConnectOptions, StoredSet } from "../store.js";

/** Each element is a row, committed by itself. */
export function postgresSet({ host, port, name, user = "postgres", password = "", database = user }: ConnectOptions): StoredSet {
  // In place of an empty string, pg would send the host's PGPASSWORD.
  const client = new Client({ host, port, user, password: () => password, database, ssl: false });
  client.on("error", () => {}); // The next query fails.
  return {
    connect: async () => void (await client.connect()),
    readRole: async () =>
      (await client.query("show transaction_read_only")).rows[0].transaction_read_only === "on" ? "replica" : "primary",
    create: async () => void (await client.query(`create table if not exists ${name} (value integer)`)),
    add: async (value) => void (await client.query(`insert into ${name} values ($1)`, [value])),
    read: async () => (await client.query<{ value: number }>(`select value from ${name}`)).rows.map(({ value }) => value),
    remove: async () => void (await client.query(`drop table ${name}`)),
    close: () => void client.end().catch(() => {}),
  };
}
