// Image names as registries understand them. Upstream: pkg/util/parsers, distribution/reference.
import { KubeletCoreError } from "../../pods/core/errors.js";

const component = "[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*";
const domain =
  "(?:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\\[[0-9a-fA-F:]+\\])(?::[0-9]+)?";
const reference = new RegExp(
  `^(?:${domain}/)?${component}(?:/${component})*(:[\\w][\\w.-]{0,127})?(@[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,})?$`,
);

/** The name with ":latest" where it carries neither tag nor digest. Throws KubeletCoreError "INVALID_IMAGE_NAME". */
export function withDefaultTag(name: string): string {
  const why = nameProblem(name);
  const quoted = JSON.stringify(name);
  if (why !== undefined)
    throw new KubeletCoreError(
      "INVALID_IMAGE_NAME",
      `Failed to apply default image tag ${quoted}: couldn't parse image name ${quoted}: ${why}`,
    );
  return /[:@][^/]*$/.test(name) ? name : `${name}:latest`;
}

const digestLengths = new Map([
  ["sha256", 64],
  ["sha384", 96],
  ["sha512", 128],
]);
const pathLengthMax = 255;

function nameProblem(name: string): string | undefined {
  if (/^[0-9a-f]{64}$/.test(name)) return `invalid repository name (${name}), cannot specify 64-byte hexadecimal strings`;
  const [registry, rest] = splitName(name);
  const [path = ""] = rest.split(":");
  if (path !== path.toLowerCase()) return `invalid reference format: repository name (${path}) must be lowercase`;
  const match = reference.exec(`${registry}/${rest}`);
  if (match === null) return "invalid reference format";
  if (path.replace(/@.*/, "").length > pathLengthMax) return `repository name must not be more than ${pathLengthMax} characters`;
  const [algorithm, hex = ""] = match[2]?.slice(1).split(":") ?? [];
  if (algorithm === undefined) return undefined;
  if (!digestLengths.has(algorithm)) return "unsupported digest algorithm";
  if (hex.length !== digestLengths.get(algorithm)) return "invalid checksum digest length";
  return /[A-F]/.test(hex) ? "invalid checksum digest format" : undefined;
}

/** The registry, and all that follows it, with Docker Hub's defaults. */
function splitName(name: string): [registry: string, rest: string] {
  const [, first = "docker.io", rest = name] = /^(localhost|[^/]*[.:A-Z][^/]*)\/(.*)$/s.exec(name) ?? [];
  const registry = first === "index.docker.io" ? "docker.io" : first;
  return [registry, registry === "docker.io" && !rest.includes("/") ? `library/${rest}` : rest];
}

export type PullPolicy = "Always" | "IfNotPresent" | "Never";

/** Policy of a container that names none: Always for ":latest", else IfNotPresent. */
export function pullPolicyOf(image: string, policy: string | undefined): PullPolicy {
  if (policy === "Always" || policy === "IfNotPresent" || policy === "Never") return policy;
  return /:latest$/.test(image) ? "Always" : "IfNotPresent";
}

/** Registry host of a name: what pull secrets are looked up by. */
export function registryOf(name: string): string {
  return splitName(name)[0];
}

/** The full name under which runtimes store an image, and which a container's status shows: "docker.io/library/nginx:latest". */
export function qualifiedName(name: string): string {
  if (name.startsWith("sha256:")) return name;
  const [registry, path] = splitName(name);
  return `${registry}/${path}${path.includes(":") ? "" : ":latest"}`;
}
