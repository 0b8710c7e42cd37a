// The dashboard of a lab of containers, in a browser. `deploy/test.sh` runs this with the lab's folder, in which `web` has three pods on two
// nodes. Says at the end what it saw; fails otherwise.
import { Browser } from "./browser.js";
import { startDashboard } from "./dashboard.js";
import { eventually } from "./lab.js";

const waitMsMax = 120_000;
const dashboard = await startDashboard(process.argv[2] ?? "");
try {
  const browser = await Browser.open(dashboard.address);
  const see = (selector: string, expected: RegExp): Promise<string> =>
    eventually(`${expected} in ${selector}`, async () => expected.exec(await browser.text(selector))?.[0], waitMsMax);
  const click = (selector: string, label: string): Promise<boolean> =>
    eventually(`"${label}" to click`, () => browser.click(selector, label), waitMsMax);
  try {
    const leader = await see(".store[data-leads] .name", /^store-\d/);
    await see("#counts", /^2\/2 nodes · 3\/3 pods Ready$/);
    await click("#panel button", "Kill the store's leader");
    await see("#story", new RegExp(`${leader} killed with SIGKILL`));
    const next = await see(".store[data-leads] .name", /^store-\d/);
    await click(".node", "node-1");
    await see("#panel code", /lenj power-off node-1/);
    await click("#panel button", "web-");
    await see("#panel .life", /the scheduler chose node-1/);
    if (browser.errors.length > 0) throw new Error(`The page has errors: ${browser.errors.join("; ")}`);
    process.stdout.write(`a button killed ${leader}; ${next} leads\n`);
  } finally {
    await browser.close();
  }
} finally {
  await dashboard.close();
}
