// Clients of the gRPC API for other languages, as a Go module and a Python wheel: code generated from /proto, and /packages/tools/sdk.
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inPackages, root } from "../checkout.js";

const cache = `${root}node_modules/.cache/lenj`;

/** Code of one major version of protobuf runs with that one and the next. */
const versions = { protocGenGo: "1.36.12", protocGenGoGrpc: "1.6.2", goGrpc: "1.86.0", grpcioTools: "1.86.1", protobuf: "7.37.1" };

interface Language {
  readonly make: (target: string, version: string) => string;
  /** A command that succeeds if the toolchain is installed. */
  readonly probe: readonly [string, ...string[]];
  readonly needs: string;
}

export const languages: Readonly<Record<string, Language>> = {
  go: { make: makeModule, probe: ["go", "version"], needs: "Go 1.27 or newer (https://go.dev/dl/)" },
  python: {
    make: makeWheel,
    probe: ["python3", "-c", "import ensurepip, sys; sys.exit(sys.version_info < (3, 15))"],
    needs: "python3 with venv, version 3.15 or newer (https://www.python.org/downloads/)",
  },
};

/** A tarball with one directory: users point a `replace` at it. */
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
    const needs = [
      `google.golang.org/grpc v${versions.goGrpc}`,
      `google.golang.org/protobuf v${versions.protocGenGo}`,
      "sigs.k8s.io/yaml v1.6.0",
    ];
    cpSync(inPackages("sdk/go"), `${module}/sdk`, { recursive: true });
    renameSync(`${module}/sdk/README.md`, `${module}/README.md`);
    writeFileSync(`${module}/go.mod`, `module lenj.dev/api\n\ngo 1.27.0\n\nrequire (\n${needs.map((line) => `\t${line}\n`).join("")})\n`);
    cpSync(`${root}LICENSE`, `${module}/LICENSE`);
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
    const tools = [`grpcio-tools==${versions.grpcioTools}`, `protobuf==${versions.protobuf}`, "setuptools==84.2.1"];
    run(python, ["-m", "pip", "install", "--quiet", "--disable-pip-version-check", ...tools]);
  }
  return inStage((stage) => {
    const files = readdirSync(`${root}proto`, { recursive: true })
      .map(String)
      .filter((name) => /^(?:lenj|k8s)\/.*\.proto$/.test(name) && !name.startsWith("lenj/typed/"));
    const outputs = ["--python_out", "--pyi_out", "--grpc_python_out"].map((option) => `${option}=${stage}`);
    run(python, ["-m", "grpc_tools.protoc", "-I.", ...outputs, ...files], { cwd: `${root}proto` });
    cpSync(inPackages("sdk/python"), stage, { recursive: true });
    cpSync(`${root}LICENSE`, `${stage}/LICENSE`);
    writeFileSync(`${stage}/VERSION`, version);
    writeFileSync(`${stage}/lenj/kinds.py`, kindsModule(files));
    for (const name of ["lenj", "k8s"]) writeFileSync(`${stage}/${name}/py.typed`, "");
    run(python, ["-m", "pip", "wheel", "--quiet", "--no-deps", "--no-build-isolation", "--wheel-dir", target, stage]);
    return join(target, `lenj_api-${version}-py3-none-any.whl`);
  });
}

/** One module for all built-in kinds. Of two kinds with one name, the core group's or the newer version's is exported. */
function kindsModule(files: readonly string[]): string {
  const modules = new Map<string, string>();
  for (const file of files.toSorted()) {
    const text = readFileSync(`${root}proto/${file}`, "utf8");
    for (const [, kind = ""] of text.matchAll(/^message (\w+) \{\s+option \((?:k8s\.)?kind\)/gm))
      if (!modules.get(kind)?.includes(".core."))
        modules.set(kind, file.replace(".proto", "_pb2").replaceAll("/", ".").replaceAll("-", "_"));
  }
  const imports = [...modules].map(([kind, module]) => `from ${module} import ${kind} as ${kind}\n`);
  return `"""The messages of the built-in kinds."""\n\n${imports.join("")}`;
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
