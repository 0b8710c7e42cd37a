// Fills the credentials volume of a Compose lab, and gives the host what its clients need.
import { existsSync, lchownSync, readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { coded, SystemClock } from "@lenj/base";
import { makeDirectory, writeDurably } from "@lenj/base/durable";
import { findLab, type Lab, labPaths, writeLab } from "../../../state/drivers/lab-state.js";
import { ensureCredentials } from "../../../state/drivers/pki.js";
import type { LabConfig } from "../../../topology/config.js";

const exportedKeys = [
  "ca.crt",
  "admin.crt",
  "admin.key",
  "lab-api.crt",
  "lab-api.key",
  "etcd/ca.crt",
  "etcd/client.crt",
  "etcd/client.key",
];

export interface CredentialsOptions {
  readonly state: string;
  readonly kubeconfig?: string;
  readonly ownerOf?: string;
  readonly storeReplicas: number;
  readonly nodes: number;
  readonly apiservers: number;
  readonly project?: string;
  /** The nodes' LENJ_EGRESS. */
  readonly egress?: string;
  readonly port: number;
  readonly grpcPort: number;
  readonly storePorts?: readonly number[];
  readonly ingressPorts?: readonly number[];
  readonly registryPort?: number;
}

/** For a lab of `lenj up`, which has created the credentials on the host. */
export function importCredentials({ config, paths }: Lab, state: string): void {
  for (const directory of ["pki", "pki/etcd", "kubeconfigs"]) {
    makeDirectory(`${state}/${directory}`);
    for (const name of readdirSync(`${paths.state}/${directory}`)) {
      const [from, to] = [`${paths.state}/${directory}/${name}`, `${state}/${directory}/${name}`];
      const status = statSync(from);
      if (status.isFile()) writeDurably(to, readFileSync(from), { mode: status.mode & 0o777 });
    }
  }
  writeLab({ config, paths: labPaths(state) });
}

export async function createCredentials(options: CredentialsOptions): Promise<void> {
  const { state, kubeconfig, storeReplicas, nodes, storePorts = [], ingressPorts: [http, https] = [], registryPort } = options;
  const { apiservers, project } = options;
  const ports = {
    apiserver: options.port,
    grpc: options.grpcPort,
    stores: storePorts,
    ...(http !== undefined && https !== undefined && { ingress: [http, https] as const }),
    ...(registryPort !== undefined && { registry: registryPort }),
  };
  const config: LabConfig = {
    id: "deploy",
    nodes,
    storeReplicas,
    ports,
    containerRuntime: "embedded",
    containers: true,
    ...(options.egress === "off" ? { egress: "off" } : { egress: "default", hasEgress: true }),
    ...(project !== undefined && { project }),
    ...(apiservers > 1 && { apiservers }),
  };
  const lab = { config, paths: labPaths(state) };
  if (kubeconfig !== undefined) checkExportTarget(kubeconfig, state, project);
  // The gateway and the addons read the ports from there.
  if ((findLab(state)?.config.id ?? config.id) === config.id) writeLab(lab);
  await ensureCredentials(config, lab.paths, new SystemClock().wallMs());
  if (kubeconfig !== undefined) exportCredentials(lab, kubeconfig, options.ownerOf);
}

function exportCredentials({ config, paths }: Lab, kubeconfig: string, ownerOf: string | undefined): void {
  const directory = dirname(kubeconfig);
  const copy = (from: string, to: string): void => writeDurably(to, readFileSync(from), { draftSuffix: ".lenj-draft" });
  writeLab({ config, paths: labPaths(directory) });
  copy(`${paths.state}/kubeconfig`, kubeconfig);
  makeDirectory(`${directory}/pki/etcd`);
  for (const file of exportedKeys) copy(`${paths.pki}/${file}`, `${directory}/pki/${file}`);
  if (ownerOf === undefined) return;
  const written = [basename(kubeconfig), "lab.json", "pki", "pki/etcd", ...exportedKeys.map((file) => `pki/${file}`)];
  // Docker creates a missing bind mount as root, whoever runs the command.
  const isDockers = statSync(directory).uid === 0 && readdirSync(directory).every((name) => written.includes(name));
  const { uid, gid } = statSync(isDockers ? ownerOf : directory);
  if (uid !== 0) for (const file of [".", ...written]) lchownSync(`${directory}/${file}`, uid, gid);
}

/** The exported files replace only those of an earlier export. */
function checkExportTarget(kubeconfig: string, state: string, project: string | undefined): void {
  const directory = dirname(kubeconfig);
  const lab = findLab(directory);
  const previous = lab?.config.project ?? project;
  // Compose would start an empty cluster beside the volumes of the other project.
  if (previous !== project && !existsSync(`${state}/pki`))
    throw new Error(
      coded(
        "compose-other-project",
        `The state directory belongs to the Compose project "${previous}", whose volumes "${project}" does not use. Run \`docker compose down\`. ` +
          `Then set COMPOSE_PROJECT_NAME=${previous} to keep that cluster, or move the state directory away to start a new one`,
      ),
    );
  if (lab?.config.id === "deploy") return;
  if (lab !== undefined) throw new Error(`Cannot write ${kubeconfig}: ${directory} holds another lab`);
  const isOwn = existsSync(kubeconfig) && readFileSync(kubeconfig, "utf8").includes("lenj.dev/grpc");
  const others =
    resolve(directory) === resolve(state) ? [] : [`${directory}/registry`, ...exportedKeys.map((file) => `${directory}/pki/${file}`)];
  const taken = [...(isOwn ? [] : [kubeconfig]), ...others].find((file) => existsSync(file));
  if (taken !== undefined) throw new Error(`Cannot overwrite ${taken}: Lenj did not create it`);
}
