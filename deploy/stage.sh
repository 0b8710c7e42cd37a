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
npm ls --omit=dev --all --parseable --no-workspaces 2> /dev/null | sed -n "s|^$root/||p" | grep '^node_modules/' | grep -v '^node_modules/@lenj/' | sort -u \
  | tar --create --files-from=- | tar --extract --directory="$target"
