// The playground's keys and certificates against OpenSSL and node:crypto.
import { execFileSync } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { itNeeding, temporaryDirectory } from "@lenj/base/testing";
import { readContent } from "../drivers/content.js";
import { home } from "../session/home.js";
import { type Session, startSession } from "../session/session.js";

const timeoutMs = 120_000;
let session: Session;
const output = async (script: string): Promise<string> => (await session.run(script)).output;
const read = (name: string): string => session.files.read(`${home}/${name}`);
const submit = (name: string): string => `kubectl apply -f - <<EOF
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: { name: ${name} }
spec:
  request: $(base64 -w0 ${name}.csr)
  signerName: kubernetes.io/kube-apiserver-client
  expirationSeconds: 3600
  usages: [client auth, digital signature]
EOF
`;

beforeAll(async () => {
  session = await startSession({ seed: 1, content: readContent() });
  await output(`openssl genrsa -out jane.key 2048; openssl req -new -key jane.key -subj /CN=jane/O=developers -out jane.csr
    openssl req -x509 -newkey rsa:1024 -nodes -days 10000 -keyout tls.key -out tls.crt -subj /C=DE/CN=shop`);
}, timeoutMs);
afterAll(() => session.close());

it("creates a self-signed certificate that fits its key", async () => {
  const certificate = new X509Certificate(read("tls.crt"));
  expect([certificate.verify(certificate.publicKey), certificate.checkPrivateKey(createPrivateKey(read("tls.key")))]).toEqual([true, true]);
  expect(certificate.subject).toBe("C=DE\nCN=shop");
  expect(Date.parse(certificate.validTo) - Date.parse(certificate.validFrom)).toBe(10_000 * 86_400_000);
  expect(await output("kubectl create secret tls a --cert=tls.crt --key=tls.key")).toBe("secret/a created\n");
});

it(
  "issues a certificate for an approved request",
  async () => {
    await output(`${submit("jane")} kubectl certificate approve jane; sleep 1
    kubectl get csr jane -o jsonpath={.status.certificate} | base64 -d > jane.crt`);
    const certificate = new X509Certificate(read("jane.crt"));
    expect([certificate.subject, certificate.issuer, certificate.keyUsage]).toEqual([
      "CN=jane\nO=developers",
      "CN=kubernetes",
      ["1.3.6.1.5.5.7.3.2"],
    ]);
    expect(certificate.checkPrivateKey(createPrivateKey(read("jane.key")))).toBe(true);
  },
  timeoutMs,
);

it("refuses a request for system:masters, and one that was changed", async () => {
  expect(await output(`openssl req -new -key jane.key -subj /CN=a/O=system:masters -out a.csr; ${submit("a")}`)).toContain(
    "group is not allowed",
  );
  const changed = read("jane.csr").replace(/(?<=\n.{64}\n.{64}\n)./, (letter) => (letter === "A" ? "B" : "A"));
  session.files.write(`${home}/b.csr`, changed);
  expect(await output(submit("b"))).toContain("unable to verify certificate request signature");
});

it("prints random bytes", async () => {
  expect(await output("openssl rand -hex 4; openssl rand -base64 6")).toMatch(/^[0-9a-f]{8}\n[\w+/]{8}\n$/);
});

itNeeding(
  ["openssl"],
  "agrees with OpenSSL",
  async () => {
    const cwd = temporaryDirectory("openssl");
    const real = (script: string): string => execFileSync("sh", ["-ec", `exec 2>&1; ${script}`], { cwd, encoding: "utf8" });
    for (const name of ["jane.key", "jane.csr", "jane.crt", "tls.crt"]) writeFileSync(`${cwd}/${name}`, read(name));
    expect(real("openssl rsa -in jane.key -check -noout -text")).toMatch(/\(2048 bit.*RSA key ok/s);
    // A signature of PKCS #1 version 1.5 has no randomness.
    expect(real("openssl req -new -key jane.key -subj /CN=jane/O=developers")).toBe(read("jane.csr"));
    const request = real("openssl req -new -key jane.key -subj /CN=web -addext subjectAltName=DNS:a.example,IP:10.0.0.1");
    session.files.write(`${home}/web.csr`, request);
    const issued = await session.run(`${submit("web")} kubectl certificate approve web; sleep 1
      kubectl get csr web -o jsonpath={.status.certificate} | base64 -d`);
    expect(new X509Certificate(issued.stdout).subjectAltName).toBe("DNS:a.example, IP Address:10.0.0.1");
    real("openssl req -x509 -key jane.key -subj /CN=real -out real.crt");
    session.files.write(`${home}/real.crt`, readFileSync(`${cwd}/real.crt`, "utf8"));
    for (const name of ["jane.crt", "tls.crt", "real.crt"]) {
      const command = `openssl x509 -in ${name} -noout -subject -issuer -dates`;
      expect(await output(command)).toBe(real(`${command} -nameopt oneline`));
    }
    const lines = real("openssl x509 -in tls.crt -noout -text -nameopt oneline").split("\n");
    expect(lines).toEqual(expect.arrayContaining((await output("openssl x509 -in tls.crt -noout -text")).split("\n")));
  },
  timeoutMs,
);
