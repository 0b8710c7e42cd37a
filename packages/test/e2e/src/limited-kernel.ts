import { mkdirSync, writeFileSync } from "node:fs";
import { findProgram } from "@lenj/base/programs";

/** Creates `directory` with an nft that fails as on a kernel without the bridge family, such as WSL2's. Returns it, for the PATH. */
export function nftWithoutBridgeFamily(directory: string): string {
  mkdirSync(directory);
  const nft = `#!/bin/sh
[ "$*" != "-f -" ] || input=$(cat)
case "$* $input" in *"bridge lenj"*) echo "Error: Could not process rule: Operation not supported" >&2; exit 1 ;; esac
printf '%s\\n' "$input" | ${findProgram("nft")} "$@"`;
  writeFileSync(`${directory}/nft`, nft, { mode: 0o755 });
  return directory;
}
