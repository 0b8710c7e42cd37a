// Starts and stops a lab as a Docker Compose project.

import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { kubernetesRelease, labRanges, pollUntil, SystemClock } from "@lenj/base";
import { lenjPath } from "@lenj/base/installation";
import { dockerHubMirrors } from "@lenj/images/pull";
import { isStartedByCompose, lasting, projectOf } from "@lenj/lab";
import { ContainerEngine, FaultFile, planComposeFile } from "@lenj/lab/backends";
import { type Lab, refuseContainers, requestStop, run, tryRun } from "@lenj/lab/drivers";
import { followStart, type Progress } from "../drivers/follow-start.js";
import type { UpFlags } from "../up-options.js";
import { type Launcher, type StartRequest, saveLab, withListeners } from "./launcher.js";

const startMsMax = 600_000;
const healthyMsMax = 120_000;

const supportedFlags = [
  "backend",
  "config",
  "nodes",
  "storeReplicas",
  "apiservers",
  "port",
  "registryPort",
  "ingressPort",
  "ingressTlsPort",
  "publish",
  "evictionAfter",
  "egress",
  "volatileVolumes",
];
/** Other flags are accepted with the value that every Compose lab has. */
const fixedValues: Readonly<Record<string, unknown>> = {
  dnsReplicas: 1,
  fakeNodes: 0,
  compact: false,
  systemPods: false,
  kubernetesVersion: kubernetesRelease,
  chaosMesh: false,
  containerRuntime: "embedded",
  ipFamilies: ["ipv4"],
  podSubnet: labRanges.pods,
  serviceSubnet: labRanges.services,
  podNetwork: true,
  serviceProxy: true,
  allowHostPort: [],
  isolateNodes: true,
  pullThrough: true,
} satisfies UpFlags;

export const launcher: Launcher = {
  checkHost: async () => {
    const { code, stderr } = await tryRun("docker", ["version"]);
    if (code === -1) throw new Error("The compose backend needs the command docker. Install Docker Desktop or Docker Engine.");
    const fix = /permission denied/i.test(stderr) ? "Run `sudo usermod -aG docker $USER`, and log in again." : "Start Docker.";
    if (code !== 0) throw new Error(`The compose backend cannot connect to Docker: ${stderr.trim()}\n${fix}`);
  },
  isUp: async (lab) => {
    if (isStartedByCompose(lab.config)) refuseContainers(lab, "docker compose up -d");
    const states = lasting(await new ContainerEngine(lab).containers()).map(({ State }) => State.Status);
    // An interrupted start leaves containers that never ran.
    return states.includes("running") && !states.includes("created");
  },
  start,
  waitUntilReady: async (lab, say, options) => {
    // As `docker compose up --wait`. The status then explains a container that does not become healthy.
    const engine = new ContainerEngine(lab);
    const timeoutMs = Math.min(healthyMsMax, (options.deadlineMs ?? Number.POSITIVE_INFINITY) - performance.now());
    const hasStarted = async (): Promise<boolean> => (await engine.ids("status=running", "health=starting")).length === 0;
    await pollUntil(hasStarted, { clock: new SystemClock(), intervalMs: 500, timeoutMs });
    await followStart(lab, say, options);
  },
  stop,
};

async function start(request: StartRequest): Promise<Lab> {
  const { flags, existing, say } = request;
  checkFlags(flags);
  const mirrors = dockerHubMirrors();
  await checkCompose();
  const image = process.env["LENJ_IMAGE"] || (await buildImage(say));
  if (existing !== undefined) await stop(existing, false);
  // Docker binds them again.
  const { labApi: _, ...published } = await withListeners(request, async (ports) => ports);
  // The ID names the volumes. It does not follow from the path, so they stay with a state directory that is moved.
  const config = { ...request.config, id: existing?.config.id ?? randomBytes(5).toString("hex") };
  const lab = await saveLab({ ...request, config }, published);
  const file = join(lab.paths.hosts, "docker-compose.yml");
  mkdirSync(lab.paths.hosts, { recursive: true });
  writeFileSync(file, planComposeFile(lab.config, lab.paths.state, image, mirrors));
  say(`starting the Compose project ${projectOf(lab.config)}`);
  if (await succeeds(["docker", "compose", "--project-name", projectOf(lab.config), "--file", file, "up", "--detach"], startMsMax)) {
    if (lab.config.hasEgress === true)
      say("egress: nodes are on Docker's network, with its routes to the outside (--no-egress turns this off)");
    return lab;
  }
  throw new Error(
    "Compose could not start the lab. Docker runs one lab at a time: if the network overlaps with another, " +
      "find that project with `docker compose ls --all`, and stop it with `docker compose -p NAME down`.",
  );
}

function checkFlags(flags: UpFlags): void {
  const refused = Object.entries(flags)
    .filter(([name, value]) => !supportedFlags.includes(name) && value !== undefined && String(value) !== String(fixedValues[name]))
    .filter(([, value]) => !["[]", "{}"].includes(JSON.stringify(value)))
    .map(([name, value]) => `--${value === false ? "no-" : ""}${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`);
  if (refused.length > 0) throw new Error(`The compose backend does not support ${refused.join(", ")}. Use --backend namespaces on Linux.`);
}

async function checkCompose(): Promise<void> {
  if ((await tryRun("docker", ["compose", "version"])).code !== 0)
    throw new Error("The compose backend needs `docker compose`. Install Docker's Compose plugin.");
}

async function buildImage(say: Progress): Promise<string> {
  const [image, base] = ["lenj:local", process.env["LENJ_BASE_IMAGE"]];
  say(`building the image ${image} (a few minutes the first time)`);
  const options = ["--tag", image, "--file", lenjPath("deploy/Dockerfile"), ...(base ? ["--build-arg", `BASE=${base}`] : [])];
  if (await succeeds(["docker", "build", ...options, lenjPath()])) return image;
  throw new Error(`Cannot build the image ${image}. To use an image that Docker already has, set LENJ_IMAGE to its name.`);
}

/** The user sees the command's own progress and errors. */
async function succeeds([program = "", ...args]: readonly string[], timeout?: number): Promise<boolean> {
  const child = spawn(program, args, { stdio: ["ignore", "inherit", "inherit"], timeout });
  await once(child, "exit");
  return child.exitCode === 0;
}

/** Finds everything by the project's label, so it also removes the volumes of nodes that the lab no longer has. */
async function stop(lab: Lab, purge: boolean): Promise<void> {
  if (isStartedByCompose(lab.config)) refuseContainers(lab, "docker compose down");
  await requestStop(lab);
  const ids = await new ContainerEngine(lab).ids();
  if (ids.length > 0 && !purge) await run("docker", ["stop", "-t", "5", ...ids]);
  if (ids.length > 0) await run("docker", ["rm", "--force", ...ids]);
  for (const kind of ["network", ...(purge ? ["volume"] : [])]) {
    const listed = await run("docker", [kind, "ls", "--quiet", `--filter=label=com.docker.compose.project=${projectOf(lab.config)}`]);
    if (listed.trim() !== "") await run("docker", [kind, "rm", ...listed.trim().split(/\s+/)]);
  }
  new FaultFile(lab.paths.state).update({ cuts: [], links: [] });
  rmSync(lab.paths.sockets, { recursive: true, force: true });
}
