// The lab's helper on the host: pulls images that nodes ask for, identifies the registry's clients, listens for Services, and carries the
// lab's egress. `lenj up` starts it; it ends with the supervisor.

import { LabChannel } from "../api/drivers/lab-channel.js";
import { LabDownError } from "../api/errors.js";
import { serveClientChecks } from "../backends/namespaces/drivers/local-clients.js";
import { pullWanted } from "../backends/namespaces/drivers/serve-pull-requests.js";
import { serveHostRelays } from "../backends/namespaces/network/drivers/host-relays.js";
import { listenForServices } from "../backends/namespaces/network/drivers/service-listeners.js";
import { keepSlirp } from "../backends/namespaces/network/drivers/slirp.js";
import { serveBinds } from "../backends/namespaces/network/drivers/socket-binder.js";
import { serveContainerRelays } from "../shared-network/drivers/container-relays.js";
import { readLab } from "../state/drivers/lab-state.js";

const [node = "", program = "", state = "", mode] = process.argv;
process.stdout.on("error", () => {}); // The disk is full.
const say = (text: string): void => void process.stdout.write(`${new Date().toISOString()} ${text}\n`);

async function serve(): Promise<void> {
  const lab = readLab(state);
  const channel = new LabChannel(lab.paths);
  const report = (error: unknown): void => say(String(error));
  serveClientChecks(lab.paths).catch(report);
  // If one of these fails, `lenj status` shows it, and pulls still work.
  const binder = [node, program, state, "bind"];
  serveHostRelays(lab, binder).catch(report);
  if (lab.config.kind !== undefined) serveContainerRelays(lab, binder, report);
  if (lab.config.usesSlirp === true) keepSlirp(lab).catch(report);
  // However the supervisor ends, its connections do, too.
  await Promise.race([listenForServices(channel), ...(lab.config.pullThrough === false ? [] : [pullWanted(channel, lab.config, say)])]);
}

void (mode === "bind" ? serveBinds() : serve())
  .catch((error: unknown) => {
    if (!(error instanceof LabDownError)) throw error;
  })
  .then(() => process.exit(0));
