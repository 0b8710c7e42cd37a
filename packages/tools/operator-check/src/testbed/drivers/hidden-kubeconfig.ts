// An operator that ignores KUBECONFIG must not find the user's real cluster in ~/.kube.
import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { homedir, userInfo } from "node:os";
import { join } from "node:path";
import { attempt } from "@lenj/base";

/** Those that exist. Java ignores $HOME, and uses the account's home directory. */
export const kubeDirectories = (): string[] =>
  [...new Set([homedir(), attempt(() => userInfo().homedir)])].flatMap((home) => (home ? join(home, ".kube") : [])).filter(existsSync);

/** For a host without mount namespaces. Creates a home directory that has links to everything else, and returns its variables. */
export function prepareHome(parent: string, real: string = homedir()): Record<string, string> {
  if (!existsSync(join(real, ".kube"))) return {};
  const home = join(parent, "home");
  mkdirSync(join(home, ".kube"), { recursive: true });
  // On Windows, client-go tries several home directories until one has this file.
  writeFileSync(join(home, ".kube/config"), "");
  // Windows needs a privilege for links to files.
  for (const name of readdirSync(real)) if (name !== ".kube") attempt(() => symlinkSync(join(real, name), join(home, name), "junction"));
  // With other paths, `go run` and `cargo run` would compile everything again.
  const { GOPATH = join(real, "go"), CARGO_HOME = join(real, ".cargo") } = process.env;
  return { HOME: home, USERPROFILE: home, GOPATH, CARGO_HOME };
}
