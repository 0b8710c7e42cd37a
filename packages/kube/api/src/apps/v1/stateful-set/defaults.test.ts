import type { appsv1 } from "@lenj/proto/k8s";
import { setStatefulSetDefaults } from "./defaults.js";

it.each([
  [{}, { type: "RollingUpdate", rollingUpdate: { partition: 0 } }],
  [{ type: "RollingUpdate" }, { type: "RollingUpdate" }],
  [
    { type: "RollingUpdate", rollingUpdate: {} },
    { type: "RollingUpdate", rollingUpdate: { partition: 0 } },
  ],
  [{ type: "OnDelete" }, { type: "OnDelete" }],
])("defaults the update strategy %j to %j", (updateStrategy, expected) => {
  const set = { spec: { updateStrategy } } as appsv1.StatefulSet;
  setStatefulSetDefaults(set);
  expect(set.spec?.updateStrategy).toEqual(expected);
});
