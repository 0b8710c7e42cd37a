// The action: prepares the runner, builds Lenj from the action's own checkout, and creates the cluster.
import { existsSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { fileURLToPath } from "node:url";
import { annotate, clusterFlags, fail, input, mustRun, outputOf, record, run } from "./runner.mjs";

const scripts = fileURLToPath(new URL("../../scripts", import.meta.url));
const packageOfCommand = { ip: "iproute2", nft: "nftables", conntrack: "conntrack", newuidmap: "uidmap", slirp4netns: "slirp4netns" };
const { uid, username } = userInfo();
const sudo = uid === 0 ? [] : ["sudo", "-n"];
/** Where the pods of a kind cluster reach the lab's registry. */
const registryAddress = "10.200.0.5";

/** @type {(path: string) => string} */
const read = (path) => (existsSync(path) ? readFileSync(path, "utf8") : "");

/** A runner may do without it, and `kind create cluster` says what it lacks. @type {(command: string[]) => boolean} */
function runAsRoot(command) {
  const hasSucceeded = run([...sudo, ...command]);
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
  // Docker gives kind any port, also for clusters that later steps create.
  if (Number(read("/proc/sys/net/ipv4/ip_unprivileged_port_start")) > 0)
    runAsRoot(["sysctl", "-w", "net.ipv4.ip_unprivileged_port_start=0"]);
  // Resource limits need the cgroup of a systemd user session.
  if (!process.env.XDG_RUNTIME_DIR && existsSync("/run/systemd/system") && runAsRoot(["loginctl", "enable-linger", username])) {
    process.env.XDG_RUNTIME_DIR = `/run/user/${uid}`;
    record("ENV", `XDG_RUNTIME_DIR=${process.env.XDG_RUNTIME_DIR}`);
  }
}

/** Returns the directory of the commands. @type {() => string} */
function install() {
  if (!existsSync(`${scripts}/../dist/programs/cli.js`)) mustRun([process.execPath, `${scripts}/setup.mjs`, "--to-run"]);
  const directory = mkdtempSync(`${process.env.RUNNER_TEMP}/lenj-`);
  symlinkSync(`${scripts}/lenj.mjs`, `${directory}/lenj`);
  process.env.PATH = `${directory}:${process.env.PATH}`;
  mustRun([process.execPath, `${scripts}/lenj.mjs`, "kind", "install", directory, "--docker"]);
  record("PATH", directory);
  const found = /Client Version: (v[\d.]+)/.exec(outputOf(["kubectl", "version", "--client"]))?.[1];
  if (found === undefined) annotate("warning", "The runner has no kubectl. Install one, or use `lenj kubectl`.");
  else if (![found, ""].includes(input("kubectl_version")))
    annotate("warning", `kubectl_version is ignored: the runner's kubectl is ${found}.`);
  return directory;
}

/** @type {(directory: string) => void} */
function createCluster(directory) {
  const [host, port] = [input("registry_name").toLowerCase() || "kind-registry", input("registry_port") || "5000"];
  const hasRegistry = input("registry") === "true";
  if (hasRegistry) {
    writeFileSync(`${directory}/options.yaml`, `${read(process.env.LENJ_KIND_OPTIONS ?? "")}\nregistry-port: ${JSON.stringify(port)}\n`);
    process.env.LENJ_KIND_OPTIONS = `${directory}/options.yaml`;
    // For images that were not pushed, the lab then reports "not found" instead of a TLS error.
    process.env.LENJ_INSECURE_REGISTRIES = `${process.env.LENJ_INSECURE_REGISTRIES ?? ""},${host}:${port}`;
  }
  mustRun(["kind", "create", "cluster", ...clusterFlags, `--config=${input("config")}`, `--image=${input("node_image")}`]);
  record("STATE", `kind=${directory}/kind`);
  if (hasRegistry) announceRegistry(host, port);
}

/** Gives the lab's registry its name, on the runner and in the cluster. @type {(host: string, port: string) => void} */
function announceRegistry(host, port) {
  const kubectl = ["lenj", `--name=kind-${input("cluster_name") || "chart-testing"}`, "kubectl"];
  const isLoopback = /^((.+\.)?localhost|127\.0\.0\.1)$/.test(host);
  if (!isLoopback) {
    // The registry accepts the names that this file gives 127.0.0.1.
    const lines = [...read("/etc/hosts").matchAll(/^[ \t]*127\.0\.0\.1[ \t]([^#\n]*)/gm)];
    if (!lines.some(([, names = ""]) => names.split(/\s+/).includes(host)))
      mustRun([...sudo, "tee", "-a", "/etc/hosts"], `\n127.0.0.1 ${host}\n`);
    const coredns = ["--namespace=kube-system", "configmap", "coredns"];
    const current = outputOf([...kubectl, "get", ...coredns, "--output=jsonpath={.data.Corefile}"]);
    if (current === "") fail("Cannot read the Corefile of the cluster's DNS");
    const Corefile = `${current}\n${host}:53 {\n    hosts {\n        ${registryAddress} ${host}\n    }\n}\n`;
    mustRun([...kubectl, "patch", ...coredns, "--type=merge", `--patch=${JSON.stringify({ data: { Corefile } })}`]);
  }
  const hosting = `host: "${host}:${port}"\nhostFromClusterNetwork: "${isLoopback ? registryAddress : host}:${port}"\n`;
  const literal = `--from-literal=localRegistryHosting.v1=${hosting}`;
  mustRun([...kubectl, "--namespace=kube-public", "create", "configmap", "local-registry-hosting", literal]);
  record("OUTPUT", `LOCAL_REGISTRY=${host}:${port}`);
}

prepareRunner();
const directory = install();
mustRun(["kind", "version"]);
if (input("install_only") !== "true") createCluster(directory);
