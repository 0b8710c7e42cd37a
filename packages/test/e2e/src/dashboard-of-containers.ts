// The dashboard of a lab of containers, in a browser. `deploy/test.sh` runs this with the lab's folder, in which `web` has three pods on two
// nodes. Says at the end what it saw; fails otherwise.
import { Browser } from "./browser.js";
import { startDashboard } from "./dashboard.js";

const dashboard = await startDashboard(process.argv[2] ?? "");
try {
  const browser = await Browser.open(dashboard.address);
  try {
    const leader = await browser.see(".store[data-leads] .name", /^store-\d/);
    await browser.see("#counts", /^2\/2 nodes · 3\/3 pods Ready$/);
    await browser.choose("#panel button", "Kill the store's leader");
    await browser.see("#story", new RegExp(`${leader} killed with SIGKILL`));
    const next = await browser.see(".store[data-leads] .name", /^store-\d/);
    await browser.choose(".node .host-head", "node-1");
    await browser.see("#panel code", /lenj power-off node-1/);
    await browser.choose("#panel button", "web-");
    await browser.see("#panel .life", /the scheduler chose node-1/);
    await browser.choose("#panel a", "Logs");
    await browser.see("[role=log]", "Listening on");
    if (browser.errors.length > 0) throw new Error(`The page has errors: ${browser.errors.join("; ")}`);
    process.stdout.write(`a button killed ${leader}; ${next} leads\n`);
  } finally {
    await browser.close();
  }
} finally {
  await dashboard.close();
}
