// Chooses the hosts and the credentials of a pull.
//
// C1. A pod's credentials are the only ones that its pull uses, so wrong ones fail.
// C2. The host's login is read only for the registries that the caller allows. If it is refused, the pull is repeated without it.
// C3. Credentials for Docker Hub never go to a mirror.
import { messageOf } from "@lenj/base";
import { parseImageReference } from "@lenj/runtime/core";
import { RegistryClient, type RegistryCredentials, RegistryError, serverOf } from "@lenj/runtime/registry";
import { loginFor } from "./docker-credentials.js";
import { dockerHubMirrors, settingsFor } from "./docker-settings.js";
import { anonymousLogin, hashLogin, hostLoginOf } from "./logins.js";
import type { PullRequest } from "./pull-requests.js";

export interface AccessOptions {
  readonly mayUseHostLogin: (registry: string) => boolean;
  readonly signal: AbortSignal;
  readonly onProgress: (text: string) => void;
}

/** `login` names the client's credentials (logins.ts). */
type Work<T> = (client: RegistryClient, login: string) => Promise<T>;
type Attempt<T> = (credentials: RegistryCredentials | undefined, login: string) => Promise<T>;

/** As docker does, tries an image of Docker Hub at each mirror first, and continues after any failure. */
export async function withClient<T>({ name, login }: PullRequest, options: AccessOptions, work: Work<T>): Promise<T> {
  const reference = parseImageReference(name);
  const use = async (client: RegistryClient, used: string): Promise<T> => {
    try {
      return await work(client, used);
    } finally {
      await client.close();
    }
  };
  const failures: string[] = [];
  for (const mirror of reference.registry === "docker.io" ? dockerHubMirrors() : []) {
    const { host } = new URL(mirror);
    const attempt: Attempt<T> = (credentials, used) => use(RegistryClient.openAt(mirror, reference, credentials, settingsFor(host)), used);
    try {
      return await (login === undefined ? withHostLogin(host, options, attempt) : attempt(undefined, anonymousLogin));
    } catch (error) {
      options.signal.throwIfAborted();
      const failure = `mirror ${mirror}: ${messageOf(error)}`;
      failures.push(failure);
      options.onProgress(failure);
    }
  }
  const attempt: Attempt<T> = (credentials, used) =>
    use(RegistryClient.open(reference, credentials, settingsFor(serverOf(reference.registry))), used);
  try {
    if (login === undefined) return await withHostLogin(reference.registry, options, attempt);
    return await attempt({ ...login, identityToken: "", registryToken: "" }, hashLogin(login));
  } catch (error) {
    if (error instanceof RegistryError) error.message = [error.message, ...failures].join("; ");
    throw error;
  }
}

/** C2. Some registries refuse an expired login even for public images. */
async function withHostLogin<T>(registry: string, { mayUseHostLogin, onProgress }: AccessOptions, attempt: Attempt<T>): Promise<T> {
  let problem: string | undefined;
  let credentials: RegistryCredentials | undefined;
  try {
    if (mayUseHostLogin(registry)) credentials = await loginFor(registry);
  } catch (error) {
    problem = messageOf(error);
  }
  try {
    if (credentials !== undefined) return await attempt(credentials, hostLoginOf(registry));
  } catch (error) {
    // A token service reports an expired refresh token with 400 (RFC 6749, section 5.2).
    if (!(error instanceof RegistryError && (error.isDenied || error.status === 400))) throw error;
    problem = `the host's login for ${registry} was refused: ${error.message}`;
  }
  if (problem !== undefined) onProgress(`${problem}; pulling anonymously`);
  return attempt(undefined, anonymousLogin).catch((error: unknown) => {
    if (problem !== undefined && error instanceof RegistryError) error.message += `; ${problem}`;
    throw error;
  });
}
