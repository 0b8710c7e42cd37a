import { parseKubeconfig } from "./kubeconfig.js";

const server = "https://127.0.0.1:6443";
const pem = Buffer.from("-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----\n").toString("base64");

const read = (cluster: string, user = "{token: t}"): Promise<object> =>
  parseKubeconfig(
    `apiVersion: v1
kind: Config
current-context: c
contexts: [{name: c, context: {cluster: k, user: u}}]
clusters: [{name: k, cluster: {server: "${server}"${cluster}}}]
users: [{name: u, user: ${user}}]
`,
    { folder: "/folder", origin: "config" },
  );
const problem = (cluster: string, user?: string): Promise<string> =>
  read(cluster, user).then(JSON.stringify, (error: Error) => error.message.replace(/^Cannot use kubeconfig config: /, ""));

it("reads what people write for yes", async () => {
  expect(await read(", insecure-skip-tls-verify: yes")).toEqual({ server, namespace: "default", token: "t", insecureSkipTLSVerify: true });
});

it.each([
  [', proxy-url: "http://127.0.0.1:1"', undefined, 'cluster "k": proxy-url is not supported'],
  [', insecure-skip-tls-verify: "yes"', undefined, 'cluster "k": insecure-skip-tls-verify: must be true or false, not "yes"'],
  [", certificate-authority-data: LS0t*", undefined, "certificate-authority-data: illegal base64 data at input byte 4"],
  [", certificate-authority-data: AAAA", undefined, "certificate-authority: unable to parse bytes as PEM block"],
  ["", "{auth-provider: {name: oidc}}", 'user "u": auth-provider "oidc" is not supported: use an exec credential plugin'],
  ["", "{as: other}", 'user "u": impersonation ("as") is not supported'],
  ["", "{token: t, username: a}", "more than one authentication method found for u; found [token basicAuth], only one is allowed"],
  [
    "",
    `{client-certificate-data: ${pem}}`,
    "client-key-data or client-key must be specified for u to use the clientCert authentication method.",
  ],
  ["", "{exec: {command: x, apiVersion: v1}}", 'exec plugin: invalid apiVersion "v1"'],
  [
    "",
    "{exec: {command: x, apiVersion: client.authentication.k8s.io/v1}}",
    "interactiveMode must be specified for u to use exec authentication plugin",
  ],
])("refuses by name: %s %s", async (cluster, user, message) => {
  expect(await problem(cluster, user)).toBe(message);
});

it("finds a plugin beside the file", async () => {
  const exec = "{exec: {command: bin/login, apiVersion: client.authentication.k8s.io/v1beta1, env: [{name: A, value: b}]}}";
  expect(await read("", exec)).toMatchObject({
    exec: { command: "/folder/bin/login", args: [], env: { A: "b" }, interactiveMode: "IfAvailable" },
  });
});

it("says what a file without a configuration lacks", async () => {
  const of = (text: string): Promise<unknown> => parseKubeconfig(text, { folder: "/", origin: "f" });
  await expect(of("# nothing\n")).rejects.toThrow("Cannot use kubeconfig f: invalid configuration: no configuration has been provided");
  await expect(of("kind: Pod")).rejects.toThrow("the file holds a Pod, not a Config");
  await expect(of("current-context: x")).rejects.toThrow('context "x" does not exist');
});
