// The action: prepares the runner, builds Lenj from the action's own checkout, and creates the cluster.
import { existsSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { fileURLToPath } from "node:url";
import { annotate, clusterFlags, input, mustRun, outputOf, record, run } from "./runner.mjs";

const scripts = fileURLToPath(new URL("../../scripts", import.meta.url));
const packageOfCommand = { ip: "iproute2", nft: "nftables", conntrack: "conntrack", newuidmap: "uidmap", slirp4netns: "slirp4netns" };
const { uid, username } = userInfo();

/** @type {(path: string) => string} */
const read = (path) => (existsSync(path) ? readFileSync(path, "utf8") : "");

/** A runner may do without it, and `kind create cluster` says what it lacks. @type {(command: string[], stdin?: string) => boolean} */
function runAsRoot(command, stdin) {
  const hasSucceeded = run([...(uid === 0 ? [] : ["sudo", "-n"]), ...command], stdin);
  if (!hasSucceeded) annotate("warning", `Cannot run as root: ${command.join(" ")}`);
  return hasSucceeded;
}

/** @type {() => void} */
function prepareRunner() {
  const directories = [...(process.env.PATH ?? "").split(":"), "/usr/sbin", "/sbin"];
  const missing = Object.entries(packageOfCommand).flatMap(([name, debian]) =>
    directories.some((one) => existsSync(`${one}/${name}`)) ? [] : debian,
  );
  if (missing.length > 0 && runAsRoot(["apt-get", "-qq", "update"])) runAsRoot(["apt-get", "-qq", "install", "--yes", ...missing]);
  if (uid === 0) return;
  if (read("/proc/sys/kernel/apparmor_restrict_unprivileged_userns").trim() === "1")
    runAsRoot(["sysctl", "-w", "kernel.apparmor_restrict_unprivileged_userns=0"]);
  const ports = [...read(input("config")).matchAll(/hostPort: *([1-9]\d*)/g)].map(([, port]) => Number(port));
  if (Math.min(...ports) < Number(read("/proc/sys/net/ipv4/ip_unprivileged_port_start")))
    runAsRoot(["sysctl", "-w", `net.ipv4.ip_unprivileged_port_start=${Math.min(...ports)}`]);
  // Resource limits need the cgroup of a systemd user session.
  if (!process.env.XDG_RUNTIME_DIR && existsSync("/run/systemd/system") && runAsRoot(["loginctl", "enable-linger", username])) {
    process.env.XDG_RUNTIME_DIR = `/run/user/${uid}`;
    record("ENV", `XDG_RUNTIME_DIR=${process.env.XDG_RUNTIME_DIR}`);
  }
}

/** Returns the directory of both commands. @type {() => string} */
function install() {
  if (!existsSync(`${scripts}/../dist/programs/cli.js`)) mustRun([process.execPath, `${scripts}/setup.mjs`, "--to-run"]);
  const directory = mkdtempSync(`${process.env.RUNNER_TEMP}/lenj-`);
  symlinkSync(`${scripts}/lenj.mjs`, `${directory}/lenj`);
  process.env.PATH = `${directory}:${process.env.PATH}`;
  mustRun([process.execPath, `${scripts}/lenj.mjs`, "kind", "install", directory]);
  record("PATH", directory);
  const found = /Client Version: (v[\d.]+)/.exec(outputOf(["kubectl", "version", "--client"]))?.[1];
  if (found === undefined) annotate("warning", "The runner has no kubectl. Install one, or use `lenj kubectl`.");
  else if (![found, ""].includes(input("kubectl_version")))
    annotate("warning", `kubectl_version is ignored: the runner's kubectl is ${found}.`);
  return directory;
}

/** @type {(directory: string) => void} */
function createCluster(directory) {
  const [host, port] = [input("registry_name") || "kind-registry", input("registry_port") || "5000"];
  const hasRegistry = input("registry") === "true";
  if (hasRegistry) {
    writeFileSync(`${directory}/options.yaml`, `${read(process.env.LENJ_KIND_OPTIONS ?? "")}\nregistry-port: ${JSON.stringify(port)}\n`);
    process.env.LENJ_KIND_OPTIONS = `${directory}/options.yaml`;
  }
  mustRun(["kind", "create", "cluster", ...clusterFlags, `--config=${input("config")}`, `--image=${input("node_image")}`]);
  record("STATE", `kind=${directory}/kind`);
  if (!hasRegistry) return;
  if (!read("/etc/hosts").split(/\s/).includes(host)) runAsRoot(["tee", "-a", "/etc/hosts"], `127.0.0.1 ${host}\n`);
  const hosting = `--from-literal=localRegistryHosting.v1=host: "${host}:${port}"\n`;
  const lab = `--name=kind-${input("cluster_name") || "chart-testing"}`;
  mustRun(["lenj", lab, "kubectl", "--namespace=kube-public", "create", "configmap", "local-registry-hosting", hosting]);
  record("OUTPUT", `LOCAL_REGISTRY=${host}:${port}`);
}

prepareRunner();
const directory = install();
mustRun(["kind", "version"]);
if (input("install_only") !== "true") createCluster(directory);
