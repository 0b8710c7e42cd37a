// Certificates that nobody else trusts, made by openssl.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestTLS } from "./test-registry.js";

/** A CA, and a certificate of it for 127.0.0.1, registry.test and the registry that names without one mean. */
export function makeCertificates(directory: string): { ca: string; tls: TestTLS } {
  const openssl = (...args: string[]) => execFileSync("openssl", args, { cwd: directory, stdio: "ignore" });
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  openssl("req", "-x509", ...key, "-keyout", "ca.key", "-out", "ca.crt", "-days", "2", "-subj", "/CN=test registry CA");
  openssl("req", ...key, "-keyout", "leaf.key", "-out", "leaf.csr", "-subj", "/CN=registry");
  writeFileSync(join(directory, "leaf.ext"), "subjectAltName=IP:127.0.0.1,DNS:registry.test,DNS:registry-1.docker.io\n");
  openssl(
    ...["x509", "-req", "-in", "leaf.csr", "-CA", "ca.crt", "-CAkey", "ca.key", "-CAcreateserial", "-days", "2"],
    "-extfile",
    "leaf.ext",
    "-out",
    "leaf.crt",
  );
  const read = (name: string): string => readFileSync(join(directory, name), "utf8");
  return { ca: read("ca.crt"), tls: { key: read("leaf.key"), cert: read("leaf.crt") } };
}
