// Which lab and which namespace a command means.
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { chownSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { describeNeeding } from "@lenj/base/testing";
import { hasUsersNamespace, readCurrentNamespace } from "../drivers/current-namespace.js";
import { findParentState } from "../drivers/nearest-lab.js";

let top: string;
const environment = { ...process.env };
beforeEach(() => {
  top = realpathSync(mkdtempSync(`${tmpdir()}/lenj-context-`));
  for (const directory of [".lenj", "a/b", "clone/.git", "clone/src", "own/.lenj"]) mkdirSync(`${top}/${directory}`, { recursive: true });
  const ports = { apiserver: 6443, grpc: 6444, stores: [] };
  writeFileSync(`${top}/.lenj/lab.json`, JSON.stringify({ id: "a", nodes: 1, storeReplicas: 1, ports }));
});
afterEach(() => {
  process.env = { ...environment };
  rmSync(top, { recursive: true, force: true });
});

const main = fileURLToPath(new URL("../../dist/main.js", import.meta.url));
function lenj(...args: string[]): unknown {
  return spawnSync(process.execPath, [main, ...args], { cwd: `${top}/a/b`, env: { HOME: top, LENJ_EGRESS: "off" }, encoding: "utf8" });
}

it("finds the lab of a parent directory, and says so", () =>
  expect(lenj("env")).toMatchObject({
    status: 0,
    stdout: expect.stringContaining(`${top}/.lenj/kubeconfig`),
    stderr: expect.stringContaining(`Using the lab in ${top}/.lenj`),
  }));

it.each([["--state", "x"], ["--name=demo"]])("says where %s belongs", (...option) =>
  expect(lenj("status", ...option)).toMatchObject({ status: 1, stderr: expect.stringContaining("goes before the command: lenj --") }),
);

it.each(["LENJ_EGRESS", "LENJ_PULL_THROUGH"])("refuses %s=false, which would leave the feature on", (name) => {
  const options = { cwd: `${top}/own`, env: { HOME: top, LENJ_EGRESS: "off", [name]: "false" }, encoding: "utf8" } as const;
  expect(spawnSync(process.execPath, [main, "up", "--backend=process", "--dns-replicas=2"], options).stderr).toContain(
    `${name} is "false"`,
  );
});

it("names the parent's lab in the command that starts it", () =>
  expect(lenj("status")).toMatchObject({ status: 1, stderr: expect.stringContaining(`start it with \`lenj --state ${top}/.lenj up\``) }));

it("does not run kubectl against whatever has a stopped lab's port", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  writeFileSync(`${top}/.lenj/lab.json`, JSON.stringify({ id: "a", nodes: 1, storeReplicas: 1, ports: { apiserver: port, stores: [] } }));
  const result = lenj("kubectl", "get", "pods");
  server.close();
  expect(result).toMatchObject({ status: 1, stderr: expect.stringContaining(`Another process has its port ${port}`) });
});

it("skips a kubectl that calls it back", () => {
  const script = (directory: string, line: string) => writeFileSync(`${top}/${directory}/kubectl`, `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  script("a", `[ "$DEPTH" != xx ] && DEPTH=x$DEPTH exec ${process.execPath} ${main} kubectl "$@"`);
  script("own", 'echo "real $*"');
  const options = { cwd: top, env: { HOME: top, PATH: `${top}/a:${top}/own` }, encoding: "utf8" } as const;
  expect(spawnSync(`${top}/a/kubectl`, ["version", "--client"], options).stdout).toBe("real version --client\n");
});

it("does not delete the lab of a parent directory", () => {
  expect(lenj("down", "--purge")).toMatchObject({ status: 1, stderr: expect.stringContaining(`--state ${top}/.lenj down --purge`) });
  expect(findParentState(`${top}/a`)).toBe(`${top}/.lenj`);
});

it("plans a new lab in a subdirectory, as earlier releases did, and names the parent's", () =>
  expect(lenj("up", "--backend", "process", "--allow-host-port", "1")).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/^Creating a lab in this directory. To start the lab in .*\n.*process backend.*--allow-host-port/),
  }));

it.each(["clone/src", "own"])("does not look above %s", (directory) => expect(findParentState(`${top}/${directory}`)).toBeUndefined());

describeNeeding(["root"], "another user's lab", () => {
  it("is not chosen", () => {
    chownSync(`${top}/.lenj`, 65_534, 65_534);
    expect(findParentState(`${top}/a`)).toBeUndefined();
  });
});

it.each([
  ["is the lab's", "current-context: c\ncontexts: [{ name: c, context: { cluster: lab, namespace: chosen } }]", "chosen", true],
  ["has no namespace", "current-context: c\ncontexts: [{ name: c, context: { cluster: lab } }]", "lesson", false],
  ["is another cluster's", "current-context: c\ncontexts: [{ name: c, context: { cluster: work, namespace: chosen } }]", "lesson", false],
  [
    "is of another lab at the same address",
    "current-context: c\ncontexts: [{ name: c, context: { cluster: other, namespace: chosen } }]",
    "lesson",
    false,
  ],
  [
    "names the lab's CA as a file",
    "current-context: c\ncontexts: [{ name: c, context: { cluster: filed, namespace: chosen } }]",
    "chosen",
    true,
  ],
  ["is in a damaged file", "[", "lesson", true],
])("has a namespace if the current context %s", (_case, text, namespace, isUsers) => {
  const clusters = `clusters:
- { name: lab, cluster: { server: "https://127.0.0.1:1", certificate-authority-data: b3du } }
- { name: other, cluster: { server: "https://127.0.0.1:1", certificate-authority-data: b3RoZXI= } }
- { name: filed, cluster: { server: "https://127.0.0.1:1", certificate-authority: ca.crt } }
- { name: work, cluster: { server: "https://work" } }`;
  writeFileSync(`${top}/.lenj/ca.crt`, "own");
  writeFileSync(
    `${top}/.lenj/kubeconfig`,
    `${clusters}\ncurrent-context: l\ncontexts: [{ name: l, context: { cluster: lab, namespace: lesson } }]`,
  );
  writeFileSync(`${top}/first`, text);
  process.env["KUBECONFIG"] = `${top}/missing:${top}/first:${top}/.lenj/kubeconfig`;
  expect(readCurrentNamespace(`${top}/.lenj`)).toBe(namespace);
  expect(hasUsersNamespace(`${top}/.lenj`)).toBe(isUsers);
});
