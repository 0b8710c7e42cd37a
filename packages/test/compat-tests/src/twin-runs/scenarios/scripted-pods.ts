// Pods for real nodes. Their containers change only when a scenario tells them to, so that each state lasts until it is compared.
import { type Fields, get, patch, post, type Request } from "../scenario.js";
import type { Dice, Family } from "./dice.js";

export const images = ["lenj.local/web:1", "lenj.local/web:2"] as const;
export const core = "/api/v1/namespaces/$ns";
export const podPath = `${core}/pods/a`;

/** The responses to SIGTERM. The delay keeps the order of exits apart. */
const onTerm = { exit: "sleep 0.3; leave 0", fail: "sleep 0.3; leave 143", linger: "sleep 10; leave 0", ignore: "echo ignored" };

export interface Script {
  readonly term?: keyof typeof onTerm;
  /** Runs before the container waits. */
  readonly first?: string;
}

/** The kubelet turns `$$` into `$`. The containers of a pod share /dev/shm. */
export function container(name: string, fields: Fields = {}, { term = "exit", first = "" }: Script = {}): Fields {
  const script = [
    `leave() { touch /dev/shm/${name}.down; exit $1; }`,
    `trap 'sleep 0.5; exit \`cat /dev/shm/${name}.code\`' USR1`,
    `trap '${fields["restartPolicy"] === "Always" ? "echo /dev/shm/*.down > /dev/termination-log; " : ""}${onTerm[term]}' TERM`,
    `echo $$$$ > /dev/shm/${name}.pid; echo ${name} $VERSION`,
    first,
    "while :; do sleep 9999 & wait $!; done",
  ];
  return { name, image: images[0], command: ["sh", "-c", script.filter(Boolean).join("; ")], ...fields };
}

/** A container that runs a script and exits. */
export const oneShot = (name: string, script: string, fields: Fields = {}): Fields => ({
  name,
  image: images[0],
  command: ["sh", "-c", script],
  ...fields,
});

export const createPod = (spec: Fields, metadata: Fields = {}): Request =>
  post(`${core}/pods`, {
    metadata: { name: "a", ...metadata },
    spec: { automountServiceAccountToken: false, terminationGracePeriodSeconds: 20, ...spec },
  });

export function run(name: string, script: string): Request {
  const command = ["sh", "-c", script].map((word) => `command=${encodeURIComponent(word)}`);
  return get(`${podPath}/exec?container=${name}&stdout=true&stderr=true&${command.join("&")}`);
}

export const exit = (name: string, code: number, before = ":"): Request =>
  run(name, `${before}; echo ${code} > /dev/shm/${name}.code; kill -USR1 $(cat /dev/shm/${name}.pid)`);

export const logs = (name: string, query = ""): Request => get(`${podPath}/log?container=${name}${query && `&${query}`}`);

export const changeImage = (list: "containers" | "initContainers", name: string, image: string = images[1]): Request =>
  patch(podPath, { spec: { [list]: [{ name, image }] } }, "strategic");

/** Any change of a pod makes the kubelet sync it, which it otherwise does once a minute. */
export const touch = (value: string): Request => patch(podPath, { metadata: { annotations: { touched: value } } });

export const restartPolicy = (dice: Dice): string => dice.pick("Always", "OnFailure", "Never");

export const onNodes = (weight: number, generate: Family["generate"]): Family => ({ mode: "nodes", weight, generate });
