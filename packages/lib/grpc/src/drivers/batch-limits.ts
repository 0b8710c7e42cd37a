// The limits of lenj.calls.v1. A client makes an ordinary call of whatever would exceed them.

/** Unanswered calls of one stream. A server ends a stream that has more. */
export const batchedCallsMax = 1_000;

/** A larger request would delay the calls behind it. */
export const batchedRequestBytesMax = 64 * 1_024;

/** With one more request, this is still below the message limit of every server. */
export const batchBytesMax = 128 * 1_024;

/** Requests that wait for a stream that does not move. */
export const queuedRequestBytesMax = 4 * 1_024 * 1_024;
