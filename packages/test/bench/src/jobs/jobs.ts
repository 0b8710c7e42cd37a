// What users wait for, as the commands that they type. The jobs of a group run in this order, on a new lab.
import { readFileSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import { deployment, documents, writeChart, writeDefinitions, writeImage, writeRandom } from "./inputs.js";
import { writeOperatorSuite } from "./operator-suite.js";

export interface Job {
  readonly name: string;
  /** Runs first, and is not timed. */
  readonly before?: string;
  readonly script: string;
  readonly input?: string;
  /** The same work without a cluster: the client's own start, and a local copy of the bytes. */
  readonly floor?: string;
}

interface GroupOptions {
  /** A directory for input files, which both sides can read. */
  readonly inputs: string;
  /** Multiplies the sizes. */
  readonly scale: number;
}

const rolledOut = (what: string, namespace = "job"): string => `kubectl -n ${namespace} rollout status ${what} --timeout=800s`;
const twenty = (command: string): string => `for _ in $(seq 20); do ${command}; done`;
const scaled = (size: number, scale: number): number => Math.max(1, Math.round(size * scale));
const example = (name: string): string => readFileSync(lenjPath(`examples/${name}.yaml`), "utf8");

export const groups: Readonly<Record<string, (options: GroupOptions) => Promise<readonly Job[]>>> = {
  async workloads({ scale }) {
    const pods = scaled(60, scale);
    return [
      {
        name: "the first application is available",
        script: `kubectl create namespace job; kubectl -n job apply -f -; ${rolledOut("deployment/web")}`,
        input: `${example("deployment")}---\n${example("service")}`,
      },
      {
        name: `${pods} pods are available`,
        script: `kubectl -n job apply -f -; ${rolledOut("deployment/many")}`,
        input: documents([deployment("many", pods)]),
      },
      { name: "their rollout", script: `kubectl -n job rollout restart deployment/many; ${rolledOut("deployment/many")}` },
      {
        name: "20 calls of kubectl exec",
        // A rollout is reported before its old pods are gone.
        before: `while [ "$(kubectl -n job get pods -l app=many -o name | wc -l)" != ${pods} ]; do sleep 0.5; done`,
        script: twenty("kubectl -n job exec deployment/web -- true"),
        floor: twenty("kubectl version --client"),
      },
      { name: "delete the namespace", script: "kubectl delete namespace job --timeout=800s" },
    ];
  },

  async chart({ inputs, scale }) {
    const components = scaled(30, scale);
    writeChart(`${inputs}/chart`, components);
    return [
      { name: `install a chart of ${components * 11} objects`, script: `helm install large ${inputs}/chart --wait --timeout=800s` },
      { name: "remove the chart", script: "helm uninstall large --wait --cascade=foreground --timeout=800s" },
    ];
  },

  async definitions({ inputs, scale }) {
    const [count, file] = [scaled(600, scale), `${inputs}/definitions.yaml`];
    writeDefinitions(file, count);
    return [
      {
        name: `install ${count} CRDs`,
        script: `kubectl apply --server-side -f ${file}
          until [ "$(kubectl api-resources -o name | grep -c bench.example)" = ${count} ]; do sleep 0.1; done`,
      },
      { name: "remove the CRDs", script: `kubectl delete -f ${file}` },
    ];
  },

  async operator({ inputs, scale }) {
    const cases = scaled(5, scale);
    return [{ name: `an operator's e2e suite of ${cases} cases`, script: writeOperatorSuite(`${inputs}/operator`, cases) }];
  },

  async streams({ inputs, scale }) {
    const [logged, copied, file] = [scaled(200, scale), scaled(500, scale), `${inputs}/random`];
    writeRandom(file, copied);
    const write = `for (let n = 0; n < ${logged * 100}; n++) process.stdout.write(("x".repeat(99) + "\\n").repeat(100))`;
    const serve = 'http.createServer((_, response) => fs.createReadStream("/tmp/file").pipe(response)).listen(80)';
    const run = (name: string, script: string): string =>
      `kubectl run ${name} --image=lenj.local/web:1 --restart=Never --command -- node -e '${script}'`;
    const sized = (megabytes: number): string => `wc -c | grep -qx ${megabytes * 1e6}`;
    const localCopy = `kubectl version --client; tar -cC ${inputs} random | tar -x`;
    return [
      {
        name: `kubectl logs of ${logged} MB`,
        before: `${run("writer", write)}; kubectl wait pod/writer --for=jsonpath={.status.phase}=Succeeded --timeout=800s`,
        script: `kubectl logs writer | ${sized(logged)}`,
        floor: `kubectl version --client; head -c ${logged * 1e6} ${file} | ${sized(logged)}`,
      },
      {
        name: `kubectl cp of ${copied} MB into a pod`,
        before: `${run("server", serve)}; kubectl wait pod/server --for=condition=Ready --timeout=800s`,
        script: `kubectl cp ${file} server:/tmp/file`,
        floor: localCopy,
      },
      {
        name: `kubectl cp of ${copied} MB out of a pod`,
        before: "rm random",
        script: "kubectl cp server:/tmp/file copy",
        floor: localCopy,
      },
      {
        name: `port-forward of ${copied} MB`,
        before: `cmp copy ${file}; rm copy random`,
        script: `coproc { exec kubectl port-forward --address=127.0.0.1 server :80; }; trap "kill $COPROC_PID" EXIT
          read -r _ _ address _ <&\${COPROC[0]}; curl --silent --fail "http://$address" | ${sized(copied)}`,
        floor: `kubectl version --client; cat ${file} | ${sized(copied)}`,
      },
    ];
  },

  async image({ inputs, scale }) {
    const megabytes = scaled(1_000, scale);
    await writeImage(`${inputs}/image`, megabytes);
    const labels = { app: "large" };
    const template = { metadata: { labels }, spec: { containers: [{ name: "main", image: "lenj.local/large:1" }] } };
    const spec = { selector: { matchLabels: labels }, template };
    return [
      {
        name: `load an image of ${megabytes} MB, and run it on each node`,
        script: `lenj image load ${inputs}/image --name lenj.local/large:1; kubectl apply -f -; ${rolledOut("daemonset/large", "default")}`,
        input: documents([{ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "large" }, spec }]),
      },
    ];
  },

  idle: async () => [{ name: "15 s of an idle lab", before: "sleep 15", script: "sleep 15" }],
};
