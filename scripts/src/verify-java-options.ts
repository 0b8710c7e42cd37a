// Checks the Java options of the .proto files that users compile. Prints every violation and exits with 1 if there is one.
//
// All classes are below dev.lenj, so they can share a class path with other Kubernetes clients and with upstream's .proto files.
// Outer classes are named explicitly, because protoc's default name changes when a file gets a message of that name.
import { readdirSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import { root } from "./checkout.js";

const problems: string[] = [];
/** The file that generates each class. Names are in lower case, because they are file names on macOS and Windows too. */
const classes = new Map<string, string>();

for (const name of readdirSync(`${root}proto`, { recursive: true, encoding: "utf8" })) {
  const path = `proto/${name.replaceAll("\\", "/")}`;
  if (/^proto\/(?:lenj|k8s)\/.*\.proto$/.test(path)) check(path, readFileSync(`${root}${path}`, "utf8"));
}
for (const problem of problems) process.stdout.write(`${problem}\n`);
process.exitCode = problems.length === 0 ? 0 : 1;

function check(path: string, text: string): void {
  const javaPackage = javaPackageOf(text);
  const outerClass = `${posix.basename(path, ".proto").replace(/(?:^|_)(.)/g, (_, first: string) => first.toUpperCase())}Proto`;
  for (const option of [`java_package = "${javaPackage}"`, "java_multiple_files = true", `java_outer_classname = "${outerClass}"`])
    if (!text.includes(`\noption ${option};\n`)) problems.push(`${path} needs: option ${option};`);

  const declared = Array.from(text.matchAll(/^(message|enum|service) (\w+)/gm)).flatMap(([, kind, name]) =>
    kind === "message" ? [name, `${name}OrBuilder`] : [kind === "service" ? `${name}Grpc` : name],
  );
  for (const name of [outerClass, ...declared]) {
    const key = `${javaPackage}.${name}`.toLowerCase();
    if (classes.has(key)) problems.push(`${path}: the Java class ${javaPackage}.${name} conflicts with one of ${classes.get(key)}`);
    classes.set(key, path);
  }
}

/** Kubernetes types have the same short path as in Go: dev.lenj.k8s.core.v1 for lenj.dev/api/k8s/core/v1. */
function javaPackageOf(text: string): string {
  const goPath = /^option go_package = "lenj\.dev\/api\/(k8s\/[^;"]+)/m.exec(text)?.[1];
  const name = goPath?.replaceAll("/", ".") ?? /^package (?:lenj\.)?([\w.]+);/m.exec(text)?.[1];
  return `dev.lenj.${name}`;
}
