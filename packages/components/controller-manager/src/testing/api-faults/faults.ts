// The API faults that strike at one write of a controller. The kinds are those of @lenj/faults.
import { type Clock, delay } from "@lenj/base";
import { ApiError, type ApiRequest, unavailableError } from "@lenj/client";

export interface WriteFault {
  /** Takes the place of the request. `send` passes it on. */
  readonly strike: (send: () => Promise<unknown>, clock: Clock, request: ApiRequest<unknown>) => Promise<never>;
  /** For this time it strikes every other request of the controller's account too. */
  readonly lastsMs?: number;
  /** For this time the informers get no events. */
  readonly stallsMs?: number;
}

const clientTimeoutMs = 60_000;
const error = (code: number, reason: string): WriteFault => ({
  strike: () => Promise.reject(new ApiError({ status: "Failure", code, reason, message: "injected fault" })),
});
const lostResponse: WriteFault = {
  strike: async (send) => {
    await send();
    throw unavailableError("connection reset");
  },
};

export const writeFaults: Readonly<Record<string, WriteFault>> = {
  "api-error 403": error(403, "Forbidden"),
  "api-error 409": error(409, "Conflict"),
  "api-error 500": error(500, "InternalError"),
  "api-error 503 for 8 s": { ...error(503, "ServiceUnavailable"), lastsMs: 8_000 },
  "api-error 504": error(504, "Timeout"),
  throttle: error(429, "TooManyRequests"),
  "lost-response": lostResponse,
  "lost-response with a stalled watch": { ...lostResponse, stallsMs: 8_000 },
  "no response until the client's timeout": {
    strike: async (_send, clock, { options }) => {
      await delay(clock, clientTimeoutMs, options?.signal);
      throw unavailableError("context deadline exceeded");
    },
  },
};
