import { parseEncryptionConfiguration } from "./configuration.js";

it.each([
  [["secrets", "secrets"], "multiple times"],
  [["secrets", "*."], "overlapping"],
  [["*.*", "*.apps"], "overlapping"],
  [["ingresses.extensions"], "has been removed"],
  [["serviceipallocations"], "cannot be encrypted"],
])("refuses the resources %j", (resources, message) => {
  const text = JSON.stringify({ kind: "EncryptionConfiguration", resources: [{ resources, providers: [{ identity: {} }] }] });
  expect(() => parseEncryptionConfiguration(text, () => ({}) as never)).toThrow(message);
});
