/**
 * Options of `net.connect` for a name with several addresses. Node.js abandons each address but the last after 250 ms, so a distant server
 * is unreachable if the last address has no route, as IPv6 often has not. This allows for two lost SYNs, and still leaves time for the next
 * address within a connect timeout of ten seconds.
 */
export const slowHandshakes = { autoSelectFamilyAttemptTimeout: 3_500 } as const;
