import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { itNeeding, temporaryDirectory } from "@lenj/base/testing";
import { loadCheck } from "../../file/drivers/load-check.js";
import { writeFirstCheck } from "./init-check.js";

itNeeding(
  ["kubectl"],
  "derives a check from a kubebuilder project, and overwrites nothing",
  async () => {
    const project = temporaryDirectory();
    cpSync(new URL("../../../testdata/project", import.meta.url), project, { recursive: true });
    const file = `${project}/test/check.yaml`;
    expect(writeFirstCheck(project, file)).toContainEqual(expect.stringContaining("Build the operator"));
    const check = await loadCheck(file);
    expect(check).toMatchObject({
      command: ["../bin/manager", "--leader-elect", "--metrics-bind-address=127.0.0.1:$(FREE_PORT)", "--config", "check-settings.yaml"],
      env: { POD_NAMESPACE: "site-system" },
      serviceAccount: { namespace: "site-system", name: "operator" },
      webhooks: { port: 9444 },
      notes: [expect.stringContaining("cert-manager.io")],
    });
    expect(readFileSync(`${project}/test/check-settings.yaml`, "utf8")).toBe("workers: 2\n");
    expect(check.steps.map(({ title }) => title)).toEqual([
      "apply ../config/samples/site.yaml",
      'patch Site/shop {"spec":{"replicas":3}}',
      'patch Site/shop {"spec":{"replicas":1}}',
      'patch Site/shop {"spec":{"storage":"2Gi"}}',
      "delete Site/shop",
      "apply ../config/samples/site.yaml",
    ]);
    expect(() => writeFirstCheck(project, file)).toThrow("check.yaml: it exists");
    writeFileSync(`${project}/other-settings.yaml`, "mine");
    expect(() => writeFirstCheck(project, `${project}/other.yaml`)).toThrow("other-settings.yaml: it exists");
    expect(existsSync(`${project}/other.yaml`)).toBe(false);
  },
  120_000,
);

it("refuses a directory that is no project", () => {
  const directory = temporaryDirectory();
  expect(() => writeFirstCheck(directory, `${directory}/check.yaml`)).toThrow("neither a kubebuilder project");
});
