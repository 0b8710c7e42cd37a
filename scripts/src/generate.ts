// Generates packages/lib/proto/src/gen from /proto: buf and ts-proto for the wires, our own emitters for the Kubernetes types.
// A stamp over all inputs makes an unchanged run a no-op.
import { spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./checkout.js";
import { emitTable } from "./k8s/emit-table.js";
import { emitTypes } from "./k8s/emit-types.js";
import { readModel } from "./k8s/model.js";
import { portableWire } from "./portable-wire.js";

const gen = join(root, "packages/lib/proto/src/gen");

/** Each part is generated when its own inputs changed, so that a change to one protocol does not rewrite the others. */
const parts = [
  {
    name: "wire",
    inputs: [
      ...["etcd", "raft", "calls", "cri", "lenj/api", "lenj/lab", "lenj/typed", "supervisor", "grpc", "kms", "otlp", "plugins"].map(
        (folder) => `proto/${folder}`,
      ),
      ...["buf.yaml", "buf.gen.yaml", "scripts/dist/generate.js", "scripts/dist/portable-wire.js"],
    ],
    run: generateWire,
  },
  {
    name: "descriptors",
    inputs: ["proto/lenj", "proto/k8s", "proto/grpc", "proto/etcd/health.proto", "buf.yaml", "scripts/dist/generate.js"],
    run: generateDescriptors,
  },
  { name: "k8s", inputs: ["proto/k8s", "buf.yaml", "scripts/dist/generate.js", "scripts/dist/k8s"], run: generateKubernetes },
];

const bufScript = join(root, "node_modules/@bufbuild/buf/bin/buf");

await Promise.all(
  parts.map(async (part) => {
    const stampPath = join(gen, `${part.name}.stamp`);
    const stamp = hashInputs(part.inputs);
    if (existsSync(stampPath) && readFileSync(stampPath, "utf8") === stamp) return;
    await part.run(join(gen, part.name));
    writeFileSync(stampPath, stamp);
  }),
);

async function generateWire(target: string): Promise<void> {
  rmSync(target, { recursive: true, force: true });
  // Half of all the work, in a process of its own: the other parts are made meanwhile.
  const [code] = (await once(spawn(process.execPath, [bufScript, "generate"], { cwd: root, stdio: "inherit" }), "exit")) as [number | null];
  if (code !== 0) process.exit(code ?? 1);
  for (const file of listFiles(target)) writeFileSync(file, portableWire(readFileSync(file, "utf8")));
  // What the JSON gateway needs to know of etcd's messages.
  const image = buf(["build", "--path", "proto/etcd", "--as-file-descriptor-set", "--exclude-source-info", "-o", "-#format=binpb"]);
  writeFileSync(join(target, "etcd-descriptors.ts"), `export const etcdDescriptorSet =\n  "${image.toString("base64")}";\n`);
}

/** What the api-server and the lab API tell clients that ask for their services. */
function generateDescriptors(target: string): void {
  const declare = (name: string, paths: readonly string[], excluded: readonly string[] = []): string => {
    const selection = [...paths.flatMap((path) => ["--path", path]), ...excluded.flatMap((path) => ["--exclude-path", path])];
    const image = buf(["build", ...selection, "--as-file-descriptor-set", "--exclude-source-info", "-o", "-#format=binpb"]);
    return `export const ${name}: string =\n  "${image.toString("base64")}";\n`;
  };
  const api = declare("apiDescriptorSet", ["proto/lenj", "proto/grpc", "proto/etcd/health.proto"], ["proto/lenj/typed", "proto/lenj/lab"]);
  const lab = declare("labDescriptorSet", ["proto/lenj/lab", "proto/grpc/reflection"]);
  mkdirSync(target, { recursive: true });
  writeFileSync(join(target, "served.ts"), api + lab);
}

function generateKubernetes(target: string): void {
  const image = buf(["build", "--path", "proto/k8s", "-o", "-#format=binpb"]);
  const packages = readModel(image);
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  for (const { path, text } of [...emitTypes(packages), ...emitTable(packages)]) writeFileSync(join(target, path), text);
}

/** Runs buf at the root and returns what it printed; exits with its status when it fails. */
function buf(args: string[]): Buffer {
  const result = spawnSync(process.execPath, [bufScript, ...args], {
    cwd: root,
    stdio: ["ignore", "pipe", "inherit"],
    maxBuffer: 64 << 20,
  });
  if (result.status !== 0) process.exit(result.status ?? 1);
  return result.stdout;
}

function hashInputs(inputs: readonly string[]): string {
  const hash = createHash("sha256");
  for (const path of inputs.flatMap((input) => listFiles(join(root, input))).sort()) {
    hash.update(path.slice(root.length)).update("\0").update(readFileSync(path)).update("\0");
  }
  return hash.digest("hex");
}

function listFiles(path: string): string[] {
  if (!existsSync(path)) return [];
  if (/\.[a-z]+$/.test(path)) return [path];
  return readdirSync(path, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith(".tsbuildinfo"))
    .map((entry) => join(entry.parentPath, entry.name));
}
