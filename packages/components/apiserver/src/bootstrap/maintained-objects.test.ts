import { builtinResources } from "@lenj/api";
import type { PostStartHook } from "../auth/ports.js";
import { createRolesHook } from "../auth/rbac/bootstrap.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { flowControlHook } from "./flow-control-objects.js";
import { identityLeaseHook } from "./identity-lease.js";

let test: TestAssembly;
beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
});
afterEach(() => test.close());

async function run(hook: PostStartHook): Promise<void> {
  await test.caughtUp();
  await hook.run({ reader: test.reader, writer: test.writer, signal: new AbortController().signal });
  await test.caughtUp();
}

it("keeps one Lease for each API server, until it has expired", async () => {
  const hosts = (): unknown[] =>
    test.reader
      .list({ group: "coordination.k8s.io", resource: "leases" }, "kube-system")
      .map(({ metadata }) => /^apiserver-[a-z2-7]{26}$/.test(metadata?.name ?? "") && metadata?.labels?.["kubernetes.io/hostname"]);
  await run(identityLeaseHook({ hostname: "a", address: "", runID: "first" }, test.clock));
  await run(identityLeaseHook({ hostname: "a", address: "", runID: "second" }, test.clock));
  await run(identityLeaseHook({ hostname: "b", address: "", runID: "first" }, test.clock));
  await run(identityLeaseHook({ hostname: "a", address: "10.0.0.2", runID: "first" }, test.clock));
  expect(hosts().sort()).toEqual(["a", "a", "b"]);
  await run(
    identityLeaseHook({ hostname: "b", address: "", runID: "first" }, {
      ...test.clock,
      wallMs: () => test.clock.wallMs() + 3_601_000,
    } as typeof test.clock),
  );
  expect(hosts()).toEqual(["b"]);
});

it.each([
  ["true", 9_000],
  ["false", 5],
])("leaves a changed FlowSchema with autoupdate-spec=%s at precedence %d", async (autoupdate, matchingPrecedence) => {
  const schemas = { group: "flowcontrol.apiserver.k8s.io", resource: "flowschemas" };
  const read = (): { metadata?: object; spec?: object } => test.reader.get(schemas, undefined, "service-accounts") ?? {};
  await run(flowControlHook);
  const metadata = { ...read().metadata, annotations: { "apf.kubernetes.io/autoupdate-spec": autoupdate } };
  await test.writer.update(schemas, undefined, { metadata, spec: { ...read().spec, matchingPrecedence: 5 } });
  await run(flowControlHook);
  expect(read().spec).toMatchObject({ matchingPrecedence });
});

it("keeps the specs of the mandatory objects fixed, except the shares of the exempt level", async () => {
  await run(flowControlHook);
  const change = (resource: string, name: string, spec: object): Promise<unknown> => {
    const kind = { group: "flowcontrol.apiserver.k8s.io", resource };
    const found = test.reader.get<{ metadata?: object; spec?: object }>(kind, undefined, name);
    return test.writer.update(kind, undefined, { ...found, spec: { ...found?.spec, ...spec } });
  };
  const refusal = "spec of 'catch-all' must equal the fixed value";
  await expect(change("flowschemas", "catch-all", { matchingPrecedence: 5 })).rejects.toThrow(refusal);
  await expect(change("prioritylevelconfigurations", "catch-all", { limited: { limitResponse: { type: "Reject" } } })).rejects.toThrow(
    refusal,
  );
  await change("prioritylevelconfigurations", "exempt", { exempt: { nominalConcurrencyShares: 3 } });
});

it("gives a missing system:public-info-viewer binding the subjects of system:discovery", async () => {
  const bindings = { group: "rbac.authorization.k8s.io", resource: "clusterrolebindings" };
  const subjects = [{ apiGroup: bindings.group, kind: "Group", name: "system:authenticated" }];
  const metadata = { name: "system:discovery", annotations: { "rbac.authorization.kubernetes.io/autoupdate": "false" } };
  await test.writer.create(bindings, undefined, { metadata, subjects, roleRef: { kind: "ClusterRole", name: metadata.name } } as object);
  await run(createRolesHook(({ name }) => name === "system:public-info-viewer"));
  const name = "system:public-info-viewer";
  expect(test.reader.get(bindings, undefined, name)).toMatchObject({ subjects, roleRef: { name } });
});
