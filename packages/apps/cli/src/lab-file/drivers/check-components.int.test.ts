import { checkComponents } from "./check-components.js";

it.each(["node-2/kubelet", "apiserver-2"])("keeps the remembered settings of %s after its removal, but refuses new ones", (name) => {
  const components = { [name]: { args: ["--v=4"] } };
  expect(checkComponents(components, [], components)).toEqual(components);
  expect(() => checkComponents(components, [])).toThrow("the lab has no such process");
});
