// A client whose bearer token is requested and renewed while it runs.
//
// T1. No request is sent without a token. If none can be obtained, the request fails as Unavailable.
// T2. A token that the server rejects is not sent again.
import type { ApiClient } from "./api-client.js";
import { isApiError } from "./errors.js";
import { intercept } from "./interceptor.js";

/** A source of short-lived bearer tokens. */
export interface RenewedToken {
  /** Returns the token for a request that is about to be sent. If it rejects, the request fails with that error. */
  get(): Promise<string>;
  /** Called when the server responded 401 to `token`. The next `get()` should return a new one. */
  refuse(token: string): void;
}

/** `connect` creates the underlying client, which reads the current token for each request. */
export function withRenewedToken(tokens: RenewedToken, connect: (token: () => string | undefined) => ApiClient): ApiClient {
  let current: string | undefined;
  const client = connect(() => current);
  const reportRejected = (error: unknown, token: string): unknown => {
    if (isApiError(error) && error.code === 401) tokens.refuse(token);
    return error;
  };
  return intercept(client, {
    async unary(request) {
      const token = await tokens.get();
      current = token;
      try {
        return await request.send(client);
      } catch (error) {
        throw reportRejected(error, token);
      }
    },
    async *watch(request) {
      const token = await tokens.get();
      current = token;
      try {
        yield* request.send(client);
      } catch (error) {
        throw reportRejected(error, token);
      }
    },
  });
}
