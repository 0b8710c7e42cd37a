// One session through its recorded inputs, and then its replay.

import { readFileSync } from "node:fs";
import { stripVTControlCharacters } from "node:util";
import { lenjPath } from "@lenj/base/installation";
import { noteCommand } from "@lenj/base/testing";
import { readContent } from "../drivers/content.js";
import { Player } from "../replay/player.js";
import { completeLine } from "../terminal/completion.js";
import { startSession } from "./session.js";

const timeoutMs = 180_000;
const options = { seed: 5, content: readContent() };
let player: Player;
let transcript = "";
let secondTranscript = "";

/** Returns the new output once it has `expected`, or by default once the shell is idle. */
async function read(expected?: string): Promise<string> {
  const { terminal } = player.session;
  let output = "";
  await player.advance({ timeMs: player.position.timeMs + 60_000 }, () => {
    output += terminal.takeOutput();
    return expected === undefined ? terminal.state.running === undefined : output.includes(expected);
  });
  transcript += output;
  return stripVTControlCharacters(output);
}

async function enter(lines: string, expected?: string): Promise<string> {
  for (const text of lines.split("\n")) await player.act({ type: "line", text });
  return read(expected);
}

beforeAll(async () => {
  player = new Player(await startSession(options));
}, timeoutMs);
afterAll(() => player.session.close());

it(
  "runs the manual's commands",
  async () => {
    const page = readFileSync(lenjPath("docs/how-to/playground.md"), "utf8");
    const script = [...page.matchAll(/^```sh\n(.*?)^```/gms)].map(([, text]) => text).join("");
    expect(await enter(`(set -e\n${script}); echo code $?`)).toMatch(
      /rolled out.*Hello from web-.*\/registry\/pods\/default\/web-.*leader.*visit 1\ncode 0/s,
    );
    noteCommand(script);
  },
  timeoutMs,
);

it.each([
  ["lenj events --tail 20", /Z {2}store-3 +.*kill/],
  ["lenj logs store-1 --tail 1 | wc -l", /\n1\n/],
  ["lenj why deployment/web", /3 of 3 pods/],
  [
    "kubectl config set-context --current --namespace=kube-public; lenj why deploy web; lenj pause pod/x; kubectl config set-context --current --namespace=default",
    /No deployment "web" in namespace "kube-public".*"x" does not exist in namespace "kube-public"/s,
  ],
  ["kubectl get nodes -o yaml | lenj place - examples/pod.yaml", /node-\d/],
  ["lenj pause scheduler-1; lenj faults; lenj clear --all; lenj faults", /pause +scheduler-1.*No faults/s],
  ["lenj shell node-2 nft list ruleset", /table ip lenj-proxy/],
  ["sleep 2; etcdctl endpoint status | grep -c ', true, '", /\n1\n/],
  ["lenj kill; echo $?", /missing required argument 'process'.*\n1\n/s],
  ["echo a\n\nhistory 2", /history 2\n +\d+ {2}echo a\n +\d+ {2}history 2\n~/],
  ["history -c", /Usage: history/],
  ["lenj kill node-2", /it is a node, not a process. Use `lenj power-off node-2`, or name a process such as node-2\/kubelet/],
  ["lenj restart node-2", /Use `lenj power-off node-2 --for 5s`/],
  ["lenj start node-2", /Use `lenj power on node-2`/],
  ["lenj up", /The playground has no command "up".*New cluster/],
  ["lenj image pull x", /It has `lenj image define`/],
  ["lenj restore counter.js", /Cannot restore counter.js: /],
])("%s", async (line, expected) => expect(await enter(line)).toMatch(expected), timeoutMs);

it("gives typed lines to a command that reads them, and the rest to the shell", async () => {
  expect(await enter("sleep 1; read word\nhello\necho $word again")).toContain("hello again");
  await enter("cat > note\ntext", "text");
  await player.act({ type: "script", text: "wc -c < note" });
  await player.act({ type: "eof" });
  expect(await read()).toContain("\n5\n");
});

it("interrupts a watch, and discards what was typed ahead", async () => {
  expect(await enter("(sleep 0.1; etcdctl put k v) & etcdctl watch k\necho ahead", "PUT")).toContain("PUT\nk\nv\n");
  await player.act({ type: "interrupt" });
  expect(await read()).toBe("^C\n~ $ ");
});

it("lets kubectl edit wait for the editor", async () => {
  const { editor, files } = player.session;
  await player.act({ type: "line", text: "kubectl edit deployment web" });
  await player.advance({ timeMs: player.position.timeMs + 60_000 }, () => editor.request !== undefined);
  const path = editor.request?.path ?? "";
  await player.act({ type: "save", path, text: files.read(path).replace("replicas: 3", "replicas: 2") });
  expect(await read()).toContain("deployment.apps/web edited");
});

it("watches in the second terminal, which has its own shell, while the first acts", async () => {
  const second = player.session.terminals[2];
  await player.act({ type: "line", text: "cd examples; kubectl get configmaps -w", terminal: 2 });
  expect(await enter("sleep 1; kubectl create configmap seen; sleep 1; pwd")).toContain("created\n/home/student\n");
  await player.act({ type: "interrupt" });
  expect(await read()).toBe("^C\n~ $ ");
  expect(second.state.running).toContain("-w");
  expect(await completeLine(player.session, "cat dep", 2)).toEqual(["deployment.yaml"]);
  await player.act({ type: "interrupt", terminal: 2 });
  await player.advance({ timeMs: player.position.timeMs + 60_000 }, () => second.state.running === undefined);
  secondTranscript += second.takeOutput();
  expect(secondTranscript).toMatch(/\nseen +0 .*\^C/s);
});

it("cancels a kubectl edit in the terminal that runs it", async () => {
  const { editor, terminal, terminals } = player.session;
  await player.act({ type: "line", text: "kubectl edit configmap seen", terminal: 2 });
  await player.advance({ timeMs: player.position.timeMs + 60_000 }, () => editor.request !== undefined);
  await player.act({ type: "interrupt" });
  await player.advance({ timeMs: player.position.timeMs + 60_000 }, () => terminals[2].state.running === undefined);
  secondTranscript += terminals[2].takeOutput();
  expect(secondTranscript).toContain("edit configmap seen\n^C\n");
  expect([editor.request, terminal.takeOutput()]).toEqual([undefined, ""]);
});

it.each([
  ["echo | etc", ["etcdctl", "etcdutl"]],
  ["lenj kill sched", ["scheduler-1"]],
  ["lenj store snapshot s", ["save"]],
  ["kubectl logs cou", ["counter"]],
  ["kubectl apply -f examples/dep", ["examples/deployment.yaml"]],
])("completes %s", async (line, expected) => expect(await completeLine(player.session, line)).toEqual(expected));

it("completes through the aliases of its own terminal", async () => {
  await enter("alias k=kubectl kgp='kubectl get pods' kaf='kubectl apply -f'");
  const lines = ["kg", "k rollo", "echo; k logs cou", "kgp cou", "kaf examples/dep"];
  const found: string[][] = [];
  for (const line of lines) found.push(await completeLine(player.session, line));
  expect(found).toEqual([["kgp"], ["rollout"], ["counter"], ["counter"], ["examples/deployment.yaml"]]);
  expect(await completeLine(player.session, "k rollo", 2)).toEqual([]);
});

it(
  "restores a backup",
  async () => {
    expect(await enter("lenj store snapshot save a.db; etcdctl del k; lenj restore a.db; etcdctl get k")).toContain(
      "1\nRestored a.db\nk\nv\n",
    );
  },
  timeoutMs,
);

it(
  "replays to the same trace and screen, however the run is sliced",
  async () => {
    const { recording } = player;
    const replay = new Player(await startSession(options), recording);
    const { steps } = replay.position;
    await replay.step();
    expect(replay.position.steps).toBe(steps + 1);
    for (let checks = 0, isDone = false; !isDone;) isDone = await replay.advance(recording.end, () => ++checks % 37 === 0);
    expect(replay.session.terminal.takeOutput()).toBe(transcript);
    expect(replay.session.terminals[2].takeOutput()).toBe(secondTranscript);
    expect(replay.isTraceEqual).toBe(true);
    await replay.session.close();
  },
  timeoutMs,
);

it(
  "runs no JavaScript without consent, in an image or through node",
  async () => {
    const session = await startSession({ ...options, allowsCode: false });
    const { output } = await session.run(`kubectl run web --image=lenj.local/web:1; kubectl wait --for=condition=Ready pod/web
    kubectl exec web -- node -e 'log(6 * 7)'; echo 'log(1)' > a.js; lenj image define a:1 a.js`);
    await session.close();
    expect(output.match(/not allowed it to run JavaScript/g)).toHaveLength(2);
    expect(session.refusedCode).toBe("log(6 * 7)");
  },
  timeoutMs,
);
