import type { apiextensionsv1 } from "@lenj/proto/k8s";
import { caBundleProblem } from "./ca-bundle.js";

const certificate = `-----BEGIN CERTIFICATE-----
MIIBeTCCAR+gAwIBAgIUCF038Eoqzh3mynehatjBQTUm2O8wCgYIKoZIzj0EAwIw
EjEQMA4GA1UEAwwHZXhhbXBsZTAeFw0yNzAxMDgxMjE2MjZaFw0yNzAyMDcxMjE2
MjZaMBIxEDAOBgNVBAMMB2V4YW1wbGUwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
AAT3Vm91loqWl2cggn+QZBckk4rAld/IzqLkwHXCPOgKnkXpuRiPtH1zDYSVpuPf
VEzG3WqJgX6M4RczpEStl/WWo1MwUTAdBgNVHQ4EFgQUgQctsEeTAE7RDleCfVNG
FXqlGwkwHwYDVR0jBBgwFoAUgQctsEeTAE7RDleCfVNGFXqlGwkwDwYDVR0TAQH/
BAUwAwEB/zAKBggqhkjOPQQDAgNIADBFAiEAiFF3jttgeZqZDaU2e4Ua4ifdS7gt
3WmIcBkUW/VkvfUCIGmC4cuQYtVA2VHV3QU+bGVCkkQVReebufrGQZCsCfKc
-----END CERTIFICATE-----
`;

it.each([
  ["a certificate", `a comment\n${certificate}`, undefined],
  ["a line break", "\n", "unable to parse bytes as PEM block"],
  ["a key", certificate.replaceAll("CERTIFICATE", "PUBLIC KEY"), "no valid certificate authority data seen"],
  [
    "a certificate that lacks a line",
    certificate
      .split("\n")
      .filter((_, line) => line !== 3)
      .join("\n"),
    "failed to parse certificate: x509: malformed certificate",
  ],
])("a CA bundle with %s", (_, text, problem) => {
  const definition = { spec: { conversion: { webhook: { clientConfig: { caBundle: btoa(text) } } } } };
  expect(caBundleProblem(definition as apiextensionsv1.CustomResourceDefinition)).toBe(
    problem && `unable to load root certificates: ${problem}`,
  );
});
