import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import type { ProcessSpec } from "@lenj/lab";
import { checkComponents } from "./check-components.js";

it.each(["node-2/kubelet", "apiserver-2"])("keeps the remembered settings of %s after its removal, but refuses new ones", (name) => {
  const components = { [name]: { args: ["--v=4"] } };
  expect(checkComponents(components, [], components)).toEqual(components);
  expect(() => checkComponents(components, [])).toThrow("the lab has no such process");
});

const processesOf = (kind: string): ProcessSpec[] => [{ name: kind, kind, args: [] as string[] } as unknown as ProcessSpec];

it.each([
  ["apiserver", "--watch-cache=false", false],
  ["kubelet", "--fail-swap-on=true", true],
  ["kubelet", "--fail-swap-on=false", false],
  ["store", "--pre-vote=false", true],
  ["store", "--experimental-compact-hash-check-enabled", true],
  ["store", "--unsafe-no-fsync", false],
])("refuses %s %s if ignoring it would change behaviour, unless the lab already has it", (kind, arg, isRefused) => {
  const components = { [kind]: { args: [arg] } };
  expect(checkComponents(components, processesOf(kind), components)).toEqual(components);
  if (isRefused) expect(() => checkComponents(components, processesOf(kind))).toThrow(`Lenj does not support ${arg}`);
  else expect(checkComponents(components, processesOf(kind))).toEqual(components);
});

it("refuses the fields of a kubelet's file that would change behaviour", () => {
  const directory = mkdtempSync(`${tmpdir()}/lenj-kubelet-`);
  const fields = "kubeAPIQPS: 9, readOnlyPort: 10255, podsPerCore: 2";
  writeFileSync(`${directory}/a.yaml`, `{ apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, ${fields} }`);
  try {
    expect(() => checkComponents({ kubelet: { args: [`--config=${directory}/a.yaml`] } }, processesOf("kubelet"))).toThrow(
      "Lenj does not support readOnlyPort, podsPerCore.",
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
});
