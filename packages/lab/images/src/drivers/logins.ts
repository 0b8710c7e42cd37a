// Names for the credentials that an image was pulled with, as `NamedImage.logins` records them. None of them reveals a password.
import { createHash } from "node:crypto";
import type { PodCredentials, PullRequest } from "./pull-requests.js";

const dockerHubAliases = ["index.docker.io", "registry-1.docker.io", "registry.hub.docker.com"];

export function normalizeRegistry(registry: string): string {
  const name = registry.toLowerCase();
  return dockerHubAliases.includes(name) ? "docker.io" : name;
}

export const anonymousLogin = "anonymous";

/** The host's `docker login` for a registry. */
export const hostLoginOf = (registry: string): string => `host:${normalizeRegistry(registry)}`;

export const hashLogin = ({ username, password }: PodCredentials): string =>
  createHash("sha256")
    .update(JSON.stringify([username, password]))
    .digest("hex");

/** What a node's request may use: the pod's own credentials, or else the host's for the registries of `--registry-login`. */
export const loginsOf = ({ login }: PullRequest, registryLogins: readonly string[] = []): string[] =>
  login === undefined ? registryLogins.map(hostLoginOf) : [hashLogin(login)];
