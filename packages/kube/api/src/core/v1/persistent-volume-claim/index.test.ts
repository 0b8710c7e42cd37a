import { persistentVolumeClaim } from "./index.js";

it("shows dataSourceRef on a claim that was stored without it", () => {
  const dataSource = { kind: "PersistentVolumeClaim", name: "old" };
  expect(persistentVolumeClaim.decorate?.({ spec: { dataSource } } as never)).toEqual({ spec: { dataSource, dataSourceRef: dataSource } });
  expect(persistentVolumeClaim.decorate?.({ spec: {} } as never)).toBeUndefined();
});
