import { defined } from "@lenj/base";
import type { DeleteOptions } from "../api-client.js";

/** DeleteOptions as a request body. */
export function encodeDeleteOptions(options: DeleteOptions): string {
  const { gracePeriodSeconds, propagationPolicy, preconditions } = options;
  return JSON.stringify({
    kind: "DeleteOptions",
    apiVersion: "v1",
    ...defined({ gracePeriodSeconds, propagationPolicy, preconditions }),
    ...(options.dryRun === true && { dryRun: ["All"] }),
  });
}
