// Clients of the gRPC API for other languages, generated from /proto/lenj and /proto/k8s: a Go module and a Python wheel.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const cache = `${root}node_modules/.cache/lenj`;

/** Code of one major version of protobuf runs with that one and the next. */
const versions = { protocGenGo: "1.36.12", protocGenGoGrpc: "1.6.2", goGrpc: "1.76.0", grpcioTools: "1.76.0", protobuf: "6.31.1" };

export const languages: Readonly<Record<string, (target: string, version: string) => string>> = { go: makeModule, python: makeWheel };

/** A tarball with one folder: users point a `replace` at it. */
function makeModule(target: string, version: string): string {
  const tools = `${cache}/go-${versions.protocGenGo}-${versions.protocGenGoGrpc}`;
  if (!existsSync(`${tools}/protoc-gen-go-grpc`)) {
    const env = { ...process.env, GOBIN: tools };
    run("go", ["install", `google.golang.org/protobuf/cmd/protoc-gen-go@v${versions.protocGenGo}`], { env });
    run("go", ["install", `google.golang.org/grpc/cmd/protoc-gen-go-grpc@v${versions.protocGenGoGrpc}`], { env });
  }
  return inStage((stage) => {
    const module = `${stage}/lenj-api-go`;
    const plugins = ["protoc-gen-go", "protoc-gen-go-grpc"].map((name) => ({
      local: `${tools}/${name}`,
      out: module,
      opt: "module=lenj.dev/api",
    }));
    const inputs = [{ directory: "proto", paths: ["proto/lenj", "proto/k8s"], exclude_paths: ["proto/lenj/typed"] }];
    run(`${root}node_modules/.bin/buf`, ["generate", "--template", JSON.stringify({ version: "v2", plugins, inputs })]);
    const needs = [`google.golang.org/grpc v${versions.goGrpc}`, `google.golang.org/protobuf v${versions.protocGenGo}`];
    writeFileSync(`${module}/go.mod`, `module lenj.dev/api\n\ngo 1.24.0\n\nrequire (\n${needs.map((line) => `\t${line}\n`).join("")})\n`);
    const file = join(target, `lenj-api-go-${version}.tar.gz`);
    run("tar", ["-czf", file, "-C", stage, "lenj-api-go"]);
    return file;
  });
}

/** Packages `lenj` and `k8s`, with types for editors. */
function makeWheel(target: string, version: string): string {
  const python = `${cache}/python-${versions.grpcioTools}/bin/python`;
  if (!existsSync(python)) {
    run("python3", ["-m", "venv", join(python, "../..")]);
    const tools = [`grpcio-tools==${versions.grpcioTools}`, `protobuf==${versions.protobuf}`, "setuptools==80.9.0", "wheel==0.45.1"];
    run(python, ["-m", "pip", "install", "--quiet", "--disable-pip-version-check", ...tools]);
  }
  return inStage((stage) => {
    const files = readdirSync(`${root}proto`, { recursive: true })
      .map(String)
      .filter((name) => /^(?:lenj|k8s)\/.*\.proto$/.test(name) && !name.startsWith("lenj/typed/"));
    const outputs = ["--python_out", "--pyi_out", "--grpc_python_out"].map((option) => `${option}=${stage}`);
    run(python, ["-m", "grpc_tools.protoc", "-I.", ...outputs, ...files], { cwd: `${root}proto` });
    const project = [
      ...['[build-system]\nrequires = ["setuptools"]\nbuild-backend = "setuptools.build_meta"\n', "[project]", 'name = "lenj-api"'],
      `version = "${version}"\ndescription = "Client for Lenj's gRPC API"\nrequires-python = ">=3.9"`,
      `dependencies = ["grpcio>=${versions.grpcioTools}", "protobuf>=${versions.protobuf}"]\n`,
      '[tool.setuptools.packages.find]\ninclude = ["lenj*", "k8s*"]\n[tool.setuptools.package-data]\n"*" = ["*.pyi"]\n',
    ];
    writeFileSync(`${stage}/pyproject.toml`, project.join("\n"));
    run(python, ["-m", "pip", "wheel", "--quiet", "--no-deps", "--no-build-isolation", "--wheel-dir", target, stage]);
    return join(target, `lenj_api-${version}-py3-none-any.whl`);
  });
}

function inStage<Result>(make: (stage: string) => Result): Result {
  mkdirSync(cache, { recursive: true });
  const stage = mkdtempSync(`${tmpdir()}/lenj-package-`);
  try {
    return make(stage);
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
}

function run(command: string, args: readonly string[], options: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv } = {}): void {
  const { status, stderr, error } = spawnSync(command, args, { cwd: root, encoding: "utf8", ...options });
  if (status !== 0) throw new Error(`${command} ${args.slice(0, 4).join(" ")} failed: ${error?.message ?? stderr}`);
}
