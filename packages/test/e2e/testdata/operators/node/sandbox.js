// Gives each Sandbox a private volume in the namespace "sandboxes", and deletes the volume when the Sandbox is gone.
import { BUG, controller, core, ignoreNotFound, watch } from "./lib.js";

const LABEL = "example.com/sandbox";
const UID = "example.com/sandbox-uid";
const namespace = "sandboxes";

const sandboxes = controller("Sandbox", "sandboxes", async (sandbox, name) => {
  const claim = await core.readNamespacedPersistentVolumeClaim({ name, namespace }).catch(ignoreNotFound);
  if (claim?.metadata.deletionTimestamp) return; // The event of its deletion brings us back.
  const wanted = sandbox && (BUG || claim?.metadata.annotations[UID] === sandbox.metadata.uid);
  if (claim && !wanted) {
    const body = { preconditions: { uid: claim.metadata.uid } };
    await core.deleteNamespacedPersistentVolumeClaim({ name, namespace, body }).catch(ignoreNotFound);
    return;
  }
  if (!sandbox) return;
  if (!claim) {
    const metadata = {
      name,
      labels: { [LABEL]: name },
      annotations: { [UID]: sandbox.metadata.uid, "example.com/user": sandbox.spec.user },
    };
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    await core.createNamespacedPersistentVolumeClaim({ namespace, body: { metadata, spec } });
  }
  await sandboxes.setStatus(sandbox, { claim: name });
});

watch("v1", "PersistentVolumeClaim", "persistentvolumeclaims", (claim) => sandboxes.enqueue(claim.metadata.labels[LABEL]), LABEL);
