// A stand-in for Docker Hub's Python image, made of the host's Python.
import { run } from "./lab.js";

/** `$1` is an empty directory, `$2` the image's name, and the rest are packages. Debian's marker would make pip refuse to install. */
const script = String.raw`
  root=$1 name=$2 && shift 2
  python=$(python3 -c 'import sys; print(sys.executable)')
  library=$(python3 -c 'import sysconfig; print(sysconfig.get_path("stdlib"))')
  python3 -m venv "$root.env"
  "$root.env/bin/pip" install --quiet --no-compile --target "$root/packages" pip "$@"
  shared=$(find "$python" /bin/sh "$library/lib-dynload" "$root/packages" -regex '.*\(\.so\|/bin/sh\|/bin/python3[.0-9]*\)' |
    xargs ldd | grep -oP '(?<=\s)/\S+' | xargs realpath --no-symlinks | grep -v "^$root" | sort -u)
  tar --create --dereference --hard-dereference --exclude={test,site-packages,__pycache__,EXTERNALLY-MANAGED,'config-*'} \
    "$python" /bin/sh "$library" $shared | tar --extract --directory "$root"
  search=$(dirname $shared | sort -u | paste -sd:)
  mkdir -p "$root/tmp" "$root/commands"
  ln -s "$python" "$root/commands/python"
  printf '#!/bin/sh\nexec python -m pip "$@"\n' | install /dev/stdin "$root/commands/pip"
  tar --create --directory "$root" . | docker import --change "ENV PATH=/commands PYTHONPATH=/packages PIP_NO_INDEX=1 LD_LIBRARY_PATH=$search" - "$name"`;

/** Imports it into the engine of `env`. A build there reaches no index, so the image already has `packages`. */
export async function importPythonImage(directory: string, name: string, packages: string[], env: NodeJS.ProcessEnv): Promise<void> {
  const args = ["-ec", script, "-", `${directory}/python-image`, name, ...packages];
  const { code, stderr } = await run("bash", args, { env, timeoutMs: 300_000 });
  if (code !== 0) throw new Error(`Cannot create ${name}:\n${stderr}`);
}
