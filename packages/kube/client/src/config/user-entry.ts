// Who a kubeconfig's user is: every way to say it is either taken or refused by name, never overlooked.
// Source: client-go tools/clientcmd (client_config.go, validation.go), plugin/pkg/client/auth/exec.
import { isAbsolute, resolve } from "node:path";
import type { ClientConfig, ExecConfig } from "./client-config.js";

export interface UserEntry {
  "client-certificate"?: string;
  "client-certificate-data"?: string;
  "client-key"?: string;
  "client-key-data"?: string;
  token?: string;
  tokenFile?: string;
  username?: string;
  password?: string;
  exec?: ExecEntry | null;
  "auth-provider"?: { name?: string } | null;
  as?: string;
}

interface ExecEntry {
  command?: string;
  args?: string[] | null;
  env?: { name?: string; value?: string }[] | null;
  apiVersion?: string;
  installHint?: string;
  provideClusterInfo?: boolean;
  interactiveMode?: string;
}

const execVersions = ["client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"];

/** The parts of a ClientConfig that need no file. `about` is what a plugin may be told of the cluster. Throws Error with the reason. */
export function credentialsOf(
  user: UserEntry,
  name: string,
  about: { folder: string; cluster: () => Record<string, unknown> },
): Partial<ClientConfig> {
  const { exec, token, username, password } = user;
  const provider = user["auth-provider"];
  if (provider !== undefined && provider !== null) {
    throw new Error(`user "${name}": auth-provider "${provider.name ?? ""}" is not supported: use an exec credential plugin`);
  }
  if (user.as !== undefined && user.as !== "") throw new Error(`user "${name}": impersonation ("as") is not supported`);
  const methods = [
    ...(token === undefined || token === "" ? [] : ["token"]),
    ...(username === undefined || username === "" ? [] : ["basicAuth"]),
  ];
  if (methods.length > 1) {
    throw new Error(`more than one authentication method found for ${name}; found [${methods.join(" ")}], only one is allowed`);
  }
  return {
    ...(token !== undefined && token !== "" && { token }),
    ...(username !== undefined && username !== "" && { username, password: password ?? "" }),
    ...(exec !== undefined && exec !== null && { exec: execOf(exec, name, about) }),
  };
}

function execOf(entry: ExecEntry, name: string, about: { folder: string; cluster: () => Record<string, unknown> }): ExecConfig {
  const { command = "", apiVersion = "", installHint, interactiveMode = "" } = entry;
  if (command === "") throw new Error(`command must be specified for ${name} to use exec authentication plugin`);
  if (apiVersion === "") throw new Error(`apiVersion must be specified for ${name} to use exec authentication plugin`);
  if (!execVersions.includes(apiVersion)) throw new Error(`exec plugin: invalid apiVersion ${JSON.stringify(apiVersion)}`);
  // Only the beta version has a default.
  const mode = interactiveMode === "" && apiVersion.endsWith("v1beta1") ? "IfAvailable" : interactiveMode;
  if (mode === "") throw new Error(`interactiveMode must be specified for ${name} to use exec authentication plugin`);
  if (mode !== "Never" && mode !== "IfAvailable" && mode !== "Always") {
    throw new Error(`invalid interactiveMode for ${name}: ${JSON.stringify(mode)}`);
  }
  const env = (entry.env ?? []).map((variable) => {
    if (!variable.name) throw new Error(`env variable name must be specified for ${name} to use exec authentication plugin`);
    return [variable.name, variable.value ?? ""] as const;
  });
  return {
    command: command.includes("/") && !isAbsolute(command) ? resolve(about.folder, command) : command,
    args: entry.args ?? [],
    env: Object.fromEntries(env),
    apiVersion,
    interactiveMode: mode,
    ...(installHint !== undefined && installHint !== "" && { installHint }),
    ...(entry.provideClusterInfo === true && { cluster: about.cluster() }),
  };
}
