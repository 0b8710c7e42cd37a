// Runs a preview of a branch in the shared namespace "previews". A finalizer removes it.
import { apply, BUG, controller, ignoreNotFound, objects } from "./lib.js";

const FINALIZER = "example.com/preview";

function children({ metadata: { name, namespace }, spec }) {
  const metadata = { name: `${namespace}-${name}`, namespace: "previews" };
  const labels = { preview: metadata.name };
  const template = { metadata: { labels }, spec: { containers: [{ name: "app", image: spec.image }] } };
  return [
    { apiVersion: "v1", kind: "Service", metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { replicas: 1, selector: { matchLabels: labels }, template } },
  ];
}

const previews = controller("Preview", "previews", async (preview) => {
  if (!preview) return;
  const finalizers = preview.metadata.finalizers ?? [];
  if (preview.metadata.deletionTimestamp) {
    if (!finalizers.includes(FINALIZER)) return;
    for (const child of children(preview)) {
      if (BUG) await objects.delete(child);
      else await objects.delete(child).catch(ignoreNotFound);
    }
    preview.metadata.finalizers = finalizers.filter((name) => name !== FINALIZER);
    await previews.update(preview);
    return;
  }
  if (!finalizers.includes(FINALIZER)) {
    preview.metadata.finalizers = [...finalizers, FINALIZER];
    preview = await previews.update(preview);
  }
  for (const child of children(preview)) await apply(child);
  await previews.setStatus(preview, { image: preview.spec.image });
});
