import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readAdmissionConfiguration } from "./open-admission.js";

it("reads the credentials for webhooks from the kubeconfig that the configuration names", async () => {
  const directory = mkdtempSync(join(tmpdir(), "lenj-admission-"));
  try {
    const write = (name: string, value: unknown): void => writeFileSync(join(directory, name), JSON.stringify(value));
    const certificate = { "client-certificate-data": btoa("cert"), "client-key-data": btoa("key") };
    write("users", {
      users: [
        { name: "*.example.com", user: { token: "t" } },
        { name: "*", user: certificate },
      ],
    });
    write("admission", {
      kind: "AdmissionConfiguration",
      plugins: [{ name: "MutatingAdmissionWebhook", configuration: { kubeConfigFile: "users" } }],
    });
    expect(await readAdmissionConfiguration(join(directory, "admission"))).toEqual({
      mutatingWebhookUsers: { "*.example.com": { bearerToken: "t" }, "*": { clientCertificate: { cert: "cert", key: "key" } } },
    });
  } finally {
    rmSync(directory, { recursive: true });
  }
});
