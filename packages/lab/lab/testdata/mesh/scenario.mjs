// Runs in new namespaces, which stand for a pod with a sidecar. Injects faults, and prints what the clients on both sides saw.
import { execSync, fork, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

const { intercept, rules, source, isLate = false, version = "1", isCleartext = false } = JSON.parse(process.argv[2]);
const [peer, sidecar] = ["peer.mjs", "sidecar.py"].map((name) => fileURLToPath(new URL(name, import.meta.url)));
const [pod, far, pem] = ["10.9.0.1", "10.9.0.2", "/run/mesh.pem"];
const usedPEM = isCleartext ? "" : pem;
const shell = (script) => execSync(`set -e; ${script}`);
const stdio = ["pipe", "pipe", "inherit"];

shell(`mount -t tmpfs tmpfs /run; ip netns add far; ip link add eth0 type veth peer name eth0 netns far; ip link set lo up
  ip addr add ${pod}/24 dev eth0; ip link set eth0 up; ip route add default via ${far}; ip -n far addr add ${far}/24 dev eth0
  ip -n far link set eth0 up; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mesh -keyout - >${pem} 2>/dev/null`);

async function startPeer(args, options) {
  const child = fork(peer, [version, ...args], options);
  await once(child, "message");
  return async (command) => {
    child.send(command);
    return (await once(child, "message"))[0];
  };
}

async function startMesh() {
  shell(rules);
  await once(spawn("python3", [sidecar, source, usedPEM], { stdio }).stdout, "data");
}

function startProxy(type, port) {
  const child = spawn(process.execPath, [intercept, type, `${port}`, `lenj-${type}`], { stdio });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return async (...faults) => {
    child.stdin.write(`${JSON.stringify(faults.map((fault) => ({ ...fault, port, id: 1 })))}\n`);
    return JSON.parse((await lines.next()).value)[1].all;
  };
}

const clients = {
  incoming: await startPeer(["outside", far, pod, usedPEM], { execPath: "nsenter", execArgv: ["--net=/run/netns/far", process.execPath] }),
  outgoing: await startPeer(["inside", pod, far]),
};
const askBoth = async (path, isKept) => [
  await clients.incoming({ path: isCleartext ? path.replace("/hit", "/old") : path, isKept }),
  await clients.outgoing({ path, isKept }),
];
const lookUp = async () => [await clients.outgoing({ name: "other.test" }), await clients.outgoing({ name: "broken.test" })];
const [setHTTP, setDNS] = [startProxy("http-fault", 8080), startProxy("dns-fault", 53)];
const [httpFault, dnsFault] = [{ path: "/hit", response: true, setCode: 503 }, { names: "broken.test" }];
const seen = {};
setTimeout(() => process.exit(1), 100_000);

if (!isLate) await startMesh().then(() => askBoth("/", true));
await setHTTP(httpFault);
await setDNS(dnsFault);
if (isLate) await startMesh().then(() => askBoth("/", true).then(() => askBoth("/")).then(lookUp));
const dnsHitsBefore = await setDNS(dnsFault);
seen.spared = await askBoth("/");
seen.hit = await askBoth("/hit");
seen.open = await askBoth("/hit", true);
seen.next = await askBoth("/hit", true);
seen.names = await lookUp();
seen.hits = [await setHTTP(), (await setDNS()) - dnsHitsBefore];
seen.after = [...(await askBoth("/hit")), ...(await askBoth("/hit", true)), ...(await lookUp())];
console.log(JSON.stringify(seen));
process.exit(0);
