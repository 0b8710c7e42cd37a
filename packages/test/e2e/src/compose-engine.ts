// A lab of plain `docker compose`, from the installed package, in a Docker engine of the test's own (deploy/test-engine.sh).
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { Lab, repository } from "./lab.js";

export interface ComposeLab {
  /** Its `prefix` runs a command on the engine's network, where the ports are published. */
  readonly lab: Lab;
  /** Removes the engine with everything in it. */
  close(): Promise<void>;
}

export async function startComposeLab(): Promise<ComposeLab> {
  const script = 'cd "$HOME/lenj/deploy" && timeout 420 docker compose up -d --wait >&2 && echo "$HOME" && exec sleep infinity';
  const engine = spawn("sh", [`${repository}deploy/test-engine.sh`, "sh", "-c", script], { stdio: ["ignore", "pipe", "pipe"] });
  const [errors, exited] = [text(engine.stderr), once(engine, "exit")];
  const home = await Promise.race([once(createInterface({ input: engine.stdout }), "line").then(String), exited.then(() => undefined)]);
  if (home === undefined) throw new Error(`docker compose up failed:\n${(await errors).slice(-5_000)}`);
  const environment = ["sh", "-c", 'PATH=$0/bin:$PATH DOCKER_HOST=unix://$0/docker.sock DOCKER_CONFIG=$0/config exec "$@"', dirname(home)];
  const network = `--net=/proc/${readFileSync(`${home}/../engine.pid`, "utf8").trim()}/ns/net`;
  const lab = Object.assign(new Lab(`${home}/lenj/deploy/state`), { prefix: ["nsenter", network, ...environment] });
  const close = async (): Promise<void> => {
    engine.kill();
    await exited;
  };
  return { lab, close };
}
