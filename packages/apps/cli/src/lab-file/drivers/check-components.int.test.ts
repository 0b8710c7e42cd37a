import { checkComponents } from "./check-components.js";

it("keeps the remembered settings of a node that was removed, but refuses new ones", () => {
  const components = { "node-2/kubelet": { args: ["--node-labels=a=b"] } };
  expect(checkComponents(components, [], components)).toEqual(components);
  expect(() => checkComponents(components, [])).toThrow("the lab has no such process");
});
