import { withOwnComponents } from "./own-components.js";

it("lets the kind file win a flag that both set, and names the loser", () => {
  const cluster = { apiserver: { args: ["--event-ttl=5m", "--v=2"] } };
  const own = { apiserver: { args: ["--event-ttl=9m", "--v=2", "--profiling"] }, scheduler: { args: [], binary: "/bin/other" } };
  expect(withOwnComponents(cluster, own)).toEqual({
    components: { apiserver: { args: ["--event-ttl=5m", "--v=2", "--profiling"] }, scheduler: own.scheduler },
    overridden: ["apiserver --event-ttl=9m"],
  });
});

it("takes gates from both", () => {
  const cluster = { apiserver: { args: ["--feature-gates=A=true,B=true"] } };
  expect(withOwnComponents(cluster, { apiserver: { args: ["--feature-gates=B=false,C=false"] } })).toEqual({
    components: { apiserver: { args: ["--feature-gates=A=true,B=true,C=false"] } },
    overridden: ["apiserver --feature-gates=B=false"],
  });
});

it("does not let the options of one process undo what the kind file sets for its component", () => {
  const { components, overridden } = withOwnComponents(
    { kubelet: { args: ["--max-pods=20"] } },
    { "a-worker/kubelet": { args: ["--max-pods=50"] } },
  );
  expect([components["a-worker/kubelet"], overridden]).toEqual([{ args: ["--max-pods=20"] }, ["a-worker/kubelet --max-pods=50"]]);
});
