// The lab's helper on the machine's side: pulls images that nodes ask for, and listens for Services. `lenj up` starts it; it ends with the
// supervisor.
import { ControlClient } from "../api/drivers/control-client.js";
import { pullWanted } from "../backends/namespaces/drivers/serve-pull-requests.js";
import { listenForServices } from "../backends/namespaces/network/drivers/service-listeners.js";
import { readLab } from "../state/drivers/lab-state.js";

const control = new ControlClient(readLab(process.argv[2] ?? ""));
const say = (text: string): void => void process.stdout.write(`${new Date().toISOString()} ${text}\n`);

const jobs = [listenForServices(control), ...(control.lab.config.pullThrough === false ? [] : [pullWanted(control, say)])];
// However the supervisor ends, its connections do, too.
await Promise.race(jobs).catch((error: unknown) => say(String(error)));
process.exit(0);
