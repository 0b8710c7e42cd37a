import { readFileSync } from "node:fs";
import type { Clock } from "@lenj/base";
import type { ClientConfig } from "../config/client-config.js";

const REREAD_AFTER_MS = 60_000;

/**
 * The Authorization header of the next request: the token, or name and password.
 * Source: client-go transport/round_trippers.go.
 */
export function createAuthorization(config: ClientConfig, clock: Clock): () => string | undefined {
  const tokenOf = createTokenSource(config, clock);
  const { username = "", password = "" } = config;
  const basic = username === "" ? undefined : `Basic ${Buffer.from(`${username}:${password}`).toString("base64")}`;
  return () => {
    const token = tokenOf();
    return token === undefined ? basic : `Bearer ${token}`;
  };
}

export function authorizationBy(tokenOf: TokenSource): () => string | undefined {
  return () => {
    const token = tokenOf();
    return token === undefined ? undefined : `Bearer ${token}`;
  };
}

/** The bearer token of the next request, or undefined when none is configured. */
export type TokenSource = () => string | undefined;

/**
 * A file's token is kept for a minute, then read again; while the file cannot be read the last token stays in use
 * (client-go transport/token_source.go). The read is synchronous: a few bytes, once a minute.
 */
export function createTokenSource(config: Pick<ClientConfig, "token" | "tokenFile">, clock: Clock): TokenSource {
  const { tokenFile } = config;
  if (tokenFile === undefined) return () => config.token;
  let token = config.token;
  let readAtMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (clock.monotonicMs() - readAtMs >= REREAD_AFTER_MS) {
      try {
        token = readFileSync(tokenFile, "utf8").trim();
        readAtMs = clock.monotonicMs();
      } catch (error) {
        if (token === undefined) throw error;
      }
    }
    return token;
  };
}
