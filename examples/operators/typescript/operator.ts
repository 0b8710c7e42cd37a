// An operator that keeps one immutable ConfigMap for each Database. BUGS lists seeded bugs; see ../README.md.
import { type APIError, call, Informer, ignoreNotFound, type KubeObject } from "./client.js";

interface Database extends KubeObject {
  spec: { size: string };
  status?: { size: string; lost?: true };
}

interface ConfigMap extends KubeObject {
  data: { size: string };
}

const bugs = new Set(process.env["BUGS"]?.split(","));
const databases = new Informer<Database>("/apis/example.com/v1/namespaces/default/databases", enqueue);
const configMaps = new Informer<ConfigMap>("/api/v1/namespaces/default/configmaps");

const read = <T extends KubeObject>({ path }: Informer<T>, name: string): Promise<T | undefined> =>
  call<T>("GET", `${path}/${name}`).catch(ignoreNotFound);
const deleteSettings = (name: string): Promise<unknown> => call("DELETE", `${configMaps.path}/${name}`);

async function reconcile(name: string): Promise<void> {
  let database = bugs.has("stale-owner") ? databases.cache.get(name) : await read(databases, name);
  if (database === undefined) {
    if (bugs.has("no-finalizer")) await deleteSettings(name).catch(ignoreNotFound);
    return;
  }
  if (database.metadata.deletionTimestamp !== undefined) {
    await (bugs.has("strict-cleanup") ? deleteSettings(name) : deleteSettings(name).catch(ignoreNotFound));
    await setFinalizers(database, []);
    return;
  }
  if (!database.metadata.finalizers?.length && !bugs.has("no-finalizer"))
    database = await setFinalizers(database, ["example.com/settings"]);
  if (bugs.has("early-status")) {
    if (database.status?.size === database.spec.size) return;
    await updateStatus(database);
    await replaceSettings(database);
  } else {
    await replaceSettings(database);
    if (database.status?.size !== database.spec.size) await updateStatus(database);
    else if (bugs.has("stale-child") && !configMaps.cache.has(name)) await updateStatus(database, { ...database.spec, lost: true });
  }
}

async function replaceSettings({ metadata: { name }, spec: { size } }: Database): Promise<void> {
  const settings = await read(configMaps, name);
  if (settings?.data.size === size) return;
  console.log(`Setting the size of ${name} to ${size}`);
  if (settings !== undefined) await deleteSettings(name).catch(ignoreNotFound);
  await call("POST", configMaps.path, { metadata: { name }, immutable: true, data: { size } });
}

async function setFinalizers(database: Database, finalizers: string[]): Promise<Database> {
  try {
    return await call("PUT", `${databases.path}/${database.metadata.name}`, {
      ...database,
      metadata: { ...database.metadata, finalizers },
    });
  } catch (error) {
    if (bugs.has("blind-retry") && (error as APIError).code === 409) return setFinalizers(database, finalizers);
    throw error;
  }
}

async function updateStatus(database: Database, status: Database["status"] = database.spec): Promise<void> {
  try {
    await call("PUT", `${databases.path}/${database.metadata.name}/status`, { ...database, status });
  } catch (error) {
    if (!bugs.has("ignored-error")) throw error;
  }
}

let queue = Promise.resolve();

function enqueue(name: string, backoffMs = 20): void {
  queue = queue
    .then(() => reconcile(name))
    .catch((error: APIError) => {
      if (bugs.has("fatal-throttle") && error.code === 429) throw error;
      console.log(`Cannot reconcile ${name}: ${error.message}`);
      setTimeout(() => enqueue(name, backoffMs * 2), backoffMs);
    });
}

async function run(informer: Informer<KubeObject>, resourceVersion?: string): Promise<void> {
  await informer.sync(resourceVersion);
  while (!bugs.has("no-relist")) await informer.sync();
}

// Stands in for a health endpoint, which keeps an operator running even without watches.
setInterval(() => {}, 60_000);
if (bugs.has("stale-child")) void run(configMaps);
void run(databases, "0"); // As client-go does.
