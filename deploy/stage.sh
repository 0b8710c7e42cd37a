#!/bin/sh
# Puts what the image needs of a built checkout into a directory: the package that people install, and its dependencies.
# Usage: stage.sh DIRECTORY
set -eu
root=$(cd "$(dirname "$0")/.." && pwd)
mkdir -p "$1/node_modules"
target=$(cd "$1" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$root"
node scripts/dist/package.js "$work" lenj > /dev/null
tar --extract --file="$(echo "$work"/lenj-*.tgz)" --directory="$target" --strip-components=1
# The package's dependencies, and theirs.
node - "$target" << 'EOF'
const { cpSync, existsSync, readFileSync } = require("node:fs");
const target = process.argv[2];
const directories = new Set([target]);
for (const directory of directories) {
  if (directory !== target) cpSync(directory, `${target}/${directory}`, { recursive: true });
  for (const name of Object.keys(JSON.parse(readFileSync(`${directory}/package.json`, "utf8")).dependencies ?? {})) {
    const nested = `${directory}/node_modules/${name}`;
    directories.add(directory !== target && existsSync(nested) ? nested : `node_modules/${name}`);
  }
}
EOF
