// Keeps a PodDisruptionBudget for each Guard, and announces a changed minimum.
import { api, apply, bug, child, control, ignoreMissing, reference } from "../helpers.js";

function announce(guard, message) {
  const { name, namespace } = guard.metadata;
  return api.create({
    apiVersion: "v1",
    kind: "Event",
    metadata: { generateName: `${name}-`, namespace },
    involvedObject: { ...reference(guard), namespace },
    type: "Normal",
    reason: "Changed",
    message,
  });
}

await control("Guard", async (guards) => {
  for (const guard of guards) {
    const spec = { minAvailable: guard.spec.minimum, selector: { matchLabels: { app: guard.metadata.name } } };
    const budget = child(guard, "policy/v1", "PodDisruptionBudget", { spec });
    const before = await api.read(budget).catch(ignoreMissing);
    await apply(budget);
    if (!before || before.spec.minAvailable === spec.minAvailable) continue;
    try {
      const sent = announce(guard, `The minimum is now ${spec.minAvailable}`);
      if (!bug) await sent;
    } catch (error) {
      console.error("Event dropped:", error.message);
    }
  }
});
