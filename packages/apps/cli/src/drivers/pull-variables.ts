// A lab pulls images with the environment that it was started in.
import { readFileSync } from "node:fs";

const isPullVariable = (name: string): boolean =>
  /^(https?|no)_proxy$/i.test(name) ||
  /^(LENJ_INSECURE_REGISTRIES|LENJ_REGISTRY_MIRRORS|SSL_CERT_FILE|NODE_EXTRA_CA_CERTS|DOCKER_CONFIG)$/.test(name);

/** The variables about pulls that are set here, and differ in the process `pid`. Empty where the host does not show that. */
export function findChangedPullVariables(pid: number | undefined): string[] {
  try {
    const then = readFileSync(`/proc/${pid}/environ`, "utf8").split("\0");
    return Object.keys(process.env).filter((name) => isPullVariable(name) && !then.includes(`${name}=${process.env[name]}`));
  } catch {
    return [];
  }
}
