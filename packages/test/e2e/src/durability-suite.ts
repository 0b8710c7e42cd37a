// Stores that are durable or not according to their manuals, and one experiment that cuts the power of several of them.
import { readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { repository } from "./lab.js";

interface Server {
  readonly image: string;
  readonly port: number;
  readonly script: string;
  readonly replicas?: number;
  /** Default: the built-in client that is named like the image. */
  readonly client?: readonly string[];
}

export interface Store extends Server {
  /** No name is a part of another. */
  readonly name: string;
  readonly isDurable: boolean;
}

/** Its `aim` is the share of the runs in which the stores that are not durable must raise an alarm. */
interface Group {
  readonly aim: number;
  readonly stores: readonly Store[];
}

export const builtImages = ["postgres", "etcd", "redis", "sqlite", "nats"];
const programs = ["judge/own/lib.mjs", "durability/rename.mjs", "durability/client.mjs"];

const postgres = (flags: string): Server => ({
  image: "postgres",
  port: 5432,
  script: `export PGDATA=/data/pg; [ -e $PGDATA ] || initdb -U postgres -A trust; exec postgres -h '*' -k '' -c hba_file=/code/hba.conf ${flags}`,
});
const etcd = (flags: string): Server => ({
  image: "etcd",
  port: 2379,
  script: `exec etcd --data-dir /data/etcd --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$HOSTNAME.pods:2379 ${flags}`,
});
const redis = (fsync: string): Server => ({
  image: "redis",
  port: 6379,
  script: `exec redis-server --dir /data --protected-mode no --appendonly yes --appendfsync ${fsync}`,
});
const sqlite = (journal: string, synchronous: string): Server => ({
  image: "sqlite",
  port: 8080,
  script: "exec socat TCP-LISTEN:8080,fork,reuseaddr 'EXEC:sqlite3 -bail /data/db,stderr'",
  client: ["client.mjs", `pragma synchronous=${synchronous}; pragma journal_mode=${journal}`],
});
const nats = (flags: string): Server => ({ image: "nats", port: 4222, script: `exec nats-server -js -sd /data ${flags}` });
const rename = (variant: string): Server => ({
  image: "web",
  port: 8080,
  script: `VARIANT=${variant} exec node /code/rename.mjs`,
  client: ["client.mjs"],
});

const etcdPeers = [0, 1, 2].map((index) => `etcd-three-${index}=http://etcd-three-${index}.pods:2380`);
const etcdMember = `--name $HOSTNAME --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://$HOSTNAME.pods:2380 --initial-cluster ${etcdPeers.join()}`;
const natsPeers = [0, 1, 2].map((index) => `nats://nats-three-${index}.pods:6222`);
const natsMember = `--name $HOSTNAME --cluster_name three --cluster nats://0.0.0.0:6222 --routes ${natsPeers.join()}`;

export const groups: Readonly<Record<string, Group>> = {
  single: {
    aim: 0.95,
    stores: [
      { name: "postgres-default", isDurable: true, ...postgres("") },
      { name: "postgres-open-datasync", isDurable: true, ...postgres("-c wal_sync_method=open_datasync") },
      { name: "etcd-default", isDurable: true, ...etcd("") },
      { name: "redis-always", isDurable: true, ...redis("always") },
      { name: "sqlite-wal-full", isDurable: true, ...sqlite("wal", "full") },
      { name: "sqlite-delete-extra", isDurable: true, ...sqlite("delete", "extra") },
      { name: "postgres-fsync-off", isDurable: false, ...postgres("-c fsync=off") },
      { name: "etcd-no-fsync", isDurable: false, ...etcd("--unsafe-no-fsync") },
      { name: "redis-everysec", isDurable: false, ...redis("everysec") },
      { name: "redis-no", isDurable: false, ...redis("no") },
      { name: "sqlite-wal-normal", isDurable: false, ...sqlite("wal", "normal") },
      { name: "nats-default", isDurable: false, ...nats("") },
    ],
  },
  replicated: {
    aim: 0.9,
    stores: [
      { name: "etcd-three", isDurable: true, replicas: 3, ...etcd(etcdMember) },
      { name: "nats-three", isDurable: false, replicas: 3, ...nats(natsMember) },
    ],
  },
  rename: {
    aim: 0.9,
    stores: [
      { name: "rename-sound", isDurable: true, ...rename("sound") },
      { name: "rename-broken", isDurable: false, ...rename("broken") },
    ],
  },
};

/** Stores of one batch share a lab and its runs. All at once would overload two CPUs. */
export const batchOf = ({ image, replicas, client }: Store): string =>
  replicas ? "replicated" : client ? "own client" : image === "postgres" ? image : "other";

function objectsOf({ name, image, port, script, replicas = 1 }: Store): object[] {
  const [metadata, selector] = [{ name, labels: { name } }, { matchLabels: { name } }];
  const container = {
    name: "store",
    image: `lenj.local/${builtImages.includes(image) ? "chaos/" : ""}${image}:1`,
    command: ["sh", "-ec", script],
    volumeMounts: ["code", "data"].map((volume) => ({ name: volume, mountPath: `/${volume}` })),
    readinessProbe: { tcpSocket: { port }, periodSeconds: 1 },
  };
  const pod = {
    terminationGracePeriodSeconds: 0,
    securityContext: { runAsUser: 65534, fsGroup: 65534, fsGroupChangePolicy: "OnRootMismatch" },
    topologySpreadConstraints: [
      { maxSkew: 1, topologyKey: "kubernetes.io/hostname", whenUnsatisfiable: "DoNotSchedule", labelSelector: selector },
    ],
    volumes: [{ name: "code", configMap: { name: "code" } }],
    containers: [container],
  };
  const claim = { metadata: { name: "data" }, spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } } };
  const template = { metadata: { labels: { name, app: "store" } }, spec: pod };
  const spec = { replicas, selector, template, serviceName: "pods", podManagementPolicy: "Parallel", volumeClaimTemplates: [claim] };
  return [
    { apiVersion: "v1", kind: "Service", metadata, spec: { selector: { name }, ports: [{ port }] } },
    { apiVersion: "apps/v1", kind: "StatefulSet", metadata, spec },
  ];
}

/** Writes stores.yaml, experiment.yaml and the clients. */
export function writeExperiment(directory: string, stores: readonly Store[], keepCache: boolean): void {
  const code = programs.map((path) => [basename(path), readFileSync(`${repository}packages/test/e2e/testdata/${path}`, "utf8")] as const);
  const data = { ...Object.fromEntries(code), "hba.conf": "host all all all trust\n" };
  const headless = { selector: { app: "store" }, clusterIP: "None", publishNotReadyAddresses: true };
  const items = [
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "code" }, data },
    { apiVersion: "v1", kind: "Service", metadata: { name: "pods" }, spec: headless },
    ...stores.flatMap(objectsOf),
  ];
  const experiment = {
    name: "All nodes lose power",
    duration: "4s",
    load: {
      stores: stores.flatMap(({ name, image, port, client }) =>
        client ? [] : { name, kind: image, address: `${name}:${port}`, timeout: "10s" },
      ),
      clients: stores.flatMap(({ name, port, client }) =>
        client ? { name, model: "set", run: [process.execPath, ...client], forward: { WRITE: `${name}:${port}` } } : [],
      ),
    },
    // All stores start at once, and PostgreSQL first syncs each of its files.
    expect: { healedWithin: stores.some(({ image }) => image === "postgres") ? "120s" : "45s" },
    faults: [{ at: "3s", "power-off": "node/all", for: "1s", ...(keepCache && { keepCache }) }],
  };
  for (const [file, text] of code) writeFileSync(`${directory}/${file}`, text);
  writeFileSync(`${directory}/stores.yaml`, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  writeFileSync(`${directory}/experiment.yaml`, JSON.stringify(experiment));
}
