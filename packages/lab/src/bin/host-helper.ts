// The lab's helper on the machine's side: pulls images that nodes ask for, and listens for Services. `lenj up` starts it; it ends with the
// supervisor.
import { LabChannel } from "../api/drivers/lab-channel.js";
import { pullWanted } from "../backends/namespaces/drivers/serve-pull-requests.js";
import { listenForServices } from "../backends/namespaces/network/drivers/service-listeners.js";
import { readLab } from "../state/drivers/lab-state.js";

const { config, paths } = readLab(process.argv[2] ?? "");
const channel = new LabChannel(paths);
const say = (text: string): void => void process.stdout.write(`${new Date().toISOString()} ${text}\n`);

const jobs = [listenForServices(channel), ...(config.pullThrough === false ? [] : [pullWanted(channel, say)])];
// However the supervisor ends, its connections do, too.
await Promise.race(jobs).catch((error: unknown) => say(String(error)));
process.exit(0);
