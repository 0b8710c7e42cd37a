// Planted: the counter is written back without its resourceVersion, so a stale read overwrites newer increments.
import { api } from "./kube.mjs";
import { broken, serve } from "./lib.mjs";

serve({
  "/read": async () => Number((await api("GET", "/tally")).data.count),
  "/add": async ({ value }) => {
    const tally = await api("GET", "/tally");
    tally.data.count = String(Number(tally.data.count) + Number(value));
    if (broken) delete tally.metadata.resourceVersion;
    return Boolean(await api("PUT", "/tally", tally));
  },
});
