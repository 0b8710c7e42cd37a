// A FlagSet writes feature flags into one key of a ConfigMap that other programs also change.
import { BUG, core, customInformer, workQueue } from "./runtime.js";

const PATIENCE_MS = 10 * 60_000;
const flagSets = customInformer("flagsets");

function render({ enabled = [] }) {
  return [...enabled]
    .sort()
    .map((flag) => `${flag}=true\n`)
    .join("");
}

async function store(target, key, text) {
  const deadline = Date.now() + PATIENCE_MS;
  let map = await core.readNamespacedConfigMap(target);
  while (map.data?.[key] !== text) {
    try {
      const body = { ...map, data: { ...map.data, [key]: text } };
      map = await core.replaceNamespacedConfigMap({ ...target, body });
    } catch (error) {
      if (error.code !== 409 || Date.now() > deadline) throw error;
      if (!BUG) map = await core.readNamespacedConfigMap(target);
    }
  }
}

async function reconcile(name, namespace) {
  const flagSet = flagSets.get(name, namespace);
  // The flags of a deleted FlagSet stay, so that applications keep their behaviour.
  if (!flagSet) return;
  const target = { name: flagSet.spec.configMap, namespace };
  await store(target, `${name}.properties`, render(flagSet.spec));
}

const enqueue = workQueue(reconcile);
flagSets.on("add", enqueue);
flagSets.on("update", enqueue);
await flagSets.start();

// Undo manual edits of the key.
setInterval(() => {
  for (const flagSet of flagSets.list()) enqueue(flagSet);
}, 5 * 60_000);
