// Does what clients/README.md lists with the official TypeScript client, and prints what it saw as JSON.
import { createServer, request } from "node:http";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { CoreV1Api, Exec, KubeConfig, makeInformer, PortForward } from "@kubernetes/client-node";

const [namespace, pod] = process.argv.slice(2);
const config = new KubeConfig();
config.loadFromDefault();
const api = config.makeApiClient(CoreV1Api);

/** Standard output, standard error and exit code. */
async function run(...command) {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const texts = [text(stdout), text(stderr)];
  const status = await new Promise((resolve, reject) => {
    new Exec(config).exec(namespace, pod, "", command, stdout, stderr, null, false, resolve).catch(reject);
  });
  stdout.end();
  stderr.end();
  const cause = status.details?.causes?.find(({ reason }) => reason === "ExitCode");
  return { stdout: await texts[0], stderr: await texts[1], code: status.status === "Success" ? 0 : Number(cause?.message) };
}

async function getThroughForward() {
  const forward = new PortForward(config);
  const server = createServer();
  server.removeAllListeners("connection");
  server.on("connection", (socket) => forward.portForward(namespace, pod, [8080], socket, null, socket));
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  const answer = await new Promise((resolve, reject) => {
    request({ host: "127.0.0.1", port: server.address().port, headers: { connection: "close" } }, resolve)
      .on("error", reject)
      .end();
  });
  const body = await text(answer);
  server.close();
  return `HTTP/1.1 ${answer.statusCode}\r\n\r\n${body}`;
}

async function watchConfigMap() {
  const name = "typescript-watched";
  const seen = [];
  const labels = { watched: "typescript" };
  const labelSelector = "watched=typescript";
  const path = `/api/v1/namespaces/${namespace}/configmaps`;
  const informer = makeInformer(config, path, () => api.listNamespacedConfigMap({ namespace, labelSelector }), labelSelector);
  const ended = new Promise((resolve, reject) => {
    informer.on("add", ({ data }) => seen.push(`ADDED ${data.n}`));
    informer.on("update", ({ data }) => seen.push(`MODIFIED ${data.n}`));
    informer.on("delete", ({ data }) => resolve(seen.push(`DELETED ${data.n}`)));
    informer.on("error", reject);
  });
  await informer.start();
  const seeing = async (count) => {
    while (seen.length < count) await new Promise((resolve) => setTimeout(resolve, 20));
  };
  await api.createNamespacedConfigMap({ namespace, body: { metadata: { name, labels }, data: { n: "1" } } });
  await seeing(1);
  await api.replaceNamespacedConfigMap({ namespace, name, body: { metadata: { name, labels }, data: { n: "2" } } });
  await seeing(2);
  await api.deleteNamespacedConfigMap({ namespace, name });
  await ended;
  await informer.stop();
  return seen;
}

const { stdout, stderr, code } = await run("sh", "-c", "echo out; echo err >&2; exit 3");
const many = await run("sh", "-c", "i=0; while [ $i -lt 20000 ]; do echo line-$i; i=$((i+1)); done");
const lines = many.stdout.split("\n").length - 1;
const report = { stdout, stderr, code, lines, forwarded: await getThroughForward(), watched: await watchConfigMap() };
process.stdout.write(`${JSON.stringify(report)}\n`, () => process.exit(0));
