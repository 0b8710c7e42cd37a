// The environment variables and the keys under lenj.dev/ that the code uses. Comments and messages that only mention one do not count.
import { readdirSync, readFileSync } from "node:fs";
import { parse } from "@babel/parser";
import { packageDirectories, root } from "../checkout.js";

const read = (path: string): string => readFileSync(`${root}${path}`, "utf8");
const filesBelow = (directory: string): string[] =>
  readdirSync(`${root}${directory}`, { recursive: true }).map((name) => `${directory}/${name}`);
/** How Lenj's own processes talk to each other. */
const privateVariables = /^LENJ_(AGENT_\w+|ENTRANCE_SECRET|HIDDEN|REPLACED|REPLACEMENT|SCOPE_SCRIPT)$/;
const sorted = (names: readonly string[]): string[] => [...new Set(names)].sort();

export function namesInSource(): { readonly variables: string[]; readonly keys: string[] } {
  const words = packageDirectories()
    .flatMap((directory) => filesBelow(`${directory}/src`))
    .filter((file) => /(?<!\.test)\.ts$/.test(file) && !/\/(?:testing|gen|e2e|bench)\//.test(file))
    .map(read)
    .filter((text) => /LENJ_|lenj\.dev\//.test(text))
    .flatMap(
      (text) => parse(text, { sourceType: "module", plugins: ["typescript"], tokens: true }).tokens as { type: unknown; value: unknown }[],
    )
    .flatMap(({ type, value }) => (typeof type === "object" && typeof value === "string" ? [value] : []));
  const deployment = ["docker-compose.yml", "run.sh", "node.sh"].map((name) => read(`deploy/${name}`)).join();
  const variables = [...words.filter((word) => /^LENJ_[A-Z\d_]+$/.test(word)), ...(deployment.match(/(?<=\$\{)LENJ_\w+/g) ?? [])];
  return {
    variables: sorted(variables.filter((name) => !privateVariables.test(name))),
    keys: sorted(words.flatMap((word) => word.match(/\blenj\.dev\/[\w-]+/g) ?? [])),
  };
}
