import { call, isBroken, isFirst, serve } from "./lib.mjs";

serve({ read: () => isFirst && call("second", "/read", { timeoutMs: isBroken ? 60_000 : 100 }).catch(() => "default") });
