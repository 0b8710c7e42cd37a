import type { LabConfig } from "../topology/config.js";
import { findConfigProblem } from "../topology/config-problem.js";
import { migrateConfig } from "./migrate-config.js";

const base = { id: "a", nodes: 1, storeReplicas: 1, containerRuntime: "embedded", ports: { apiserver: 1, grpc: 2, stores: [3] } };

it.each<[object, object]>([
  [{}, {}],
  [{ pretendNodes: 5 }, { fakeNodes: 5, fakeNodePrefix: "pretend-" }],
  [{ nodeGroups: ["a,kind=pretend,max=2"] }, { nodeGroups: ["a,kind=fake,max=2"] }],
  [{ nodeGroups: ["fake,max=2"] }, { nodeGroups: ["fake,max=2"], fakeNodePrefix: "pretend-" }],
  [{ hasOutside: true }, { egress: "on", hasEgress: true }],
  [
    { egress: "default", hasOutside: true },
    { egress: "default", hasEgress: true },
  ],
  [{ egress: "on" }, { egress: "on" }],
  [{ containers: true }, { containers: true, egress: "default", hasEgress: true }],
  [
    { containers: true, hasOutside: true },
    { containers: true, egress: "on", hasEgress: true },
  ],
  [
    { containers: true, egress: "off" },
    { containers: true, egress: "off" },
  ],
])("migrates %j once", (stored, expected) => {
  const config = migrateConfig({ ...base, ...stored } as LabConfig);
  expect(config).toStrictEqual({ ...base, ...expected });
  expect(findConfigProblem({ ...config })).toBeUndefined();
  expect(migrateConfig(config)).toStrictEqual(config);
});

it.each([{ nodeGroups: "a" }, { nodeGroups: [null, 1] }, { hasOutside: "yes" }, { pretendNodes: -1 }])(
  "leaves %j to be refused",
  (stored) => expect(findConfigProblem({ ...migrateConfig({ ...base, ...stored } as LabConfig) })).toBeDefined(),
);
