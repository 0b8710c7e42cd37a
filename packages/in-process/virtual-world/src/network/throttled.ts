/** The response to a throttled client. */
export const tooManyRequests = {
  status: "Failure",
  code: 429,
  reason: "TooManyRequests",
  message: "Too many requests, please try again later.",
  details: { retryAfterSeconds: 1 },
};
