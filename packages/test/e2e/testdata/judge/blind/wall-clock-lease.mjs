// Planted: the lock server expires leases by its wall clock, so a jump forward gives a second worker the lease.
import { back, broken, get, isBack, log, serve, sleep } from "./lib.mjs";

const term = 600_000;
if (isBack) {
  const now = () => (broken ? Date.now() : performance.now());
  const workers = (process.env.WORKERS ?? "app-0.peers:8080,app-1.peers:8080").split(",");
  const sample = async (worker) => `leading{worker="${worker}"} ${await get(`http://${worker}/leading`, 2000).catch(() => 0)}\n`;
  let lease = { until: 0 };
  serve({
    "/acquire": ({ who }) => {
      if (lease.who === who || now() > lease.until) lease = { who, until: now() + term };
      return lease.who === who;
    },
    "/metrics": async () => `# TYPE leading gauge\n${(await Promise.all(workers.map(sample))).join("")}`,
  });
} else {
  let leadsUntil = 0;
  serve({ "/leading": () => Number(performance.now() < leadsUntil) });
  for (;;) {
    const asked = performance.now();
    if (leadsUntil - asked < term / 2 && (await get(`${back}/acquire?who=${process.env.POD}`, 1500).catch(() => false))) {
      leadsUntil = asked + term * 0.9;
      log("leading");
    }
    await sleep(400);
  }
}
