// A session that continues from its checkpoint, and the replay of such a session.
import { stripVTControlCharacters } from "node:util";
import { readContent } from "../drivers/content.js";
import { type Checkpoint, Player, startPlayer } from "../replay/player.js";
import { readRecording } from "../replay/recording.js";
import { startSession } from "./session.js";

const timeoutMs = 300_000;
const content = readContent();
let player: Player;

const wait = (durationMs: number): Promise<boolean> => player.advance({ timeMs: player.position.timeMs + durationMs });

/** Returns the script's output, without the prompts and the echo. */
async function run(script: string): Promise<string> {
  const { terminal } = player.session;
  terminal.takeOutput();
  await player.act({ type: "script", text: `{ echo "<""<"; ${script}\necho ">"">"; }` });
  await player.advance({ timeMs: player.position.timeMs + 300_000 }, () => terminal.state.running === undefined);
  return /<<\n(.*)>>\n/s.exec(stripVTControlCharacters(terminal.takeOutput()))?.[1] ?? "no output";
}

async function setUp(script: string): Promise<void> {
  expect(await run(script)).not.toMatch(/^(error|lenj|sh|Error)\b.*/m);
}

function takeCheckpoint(): Checkpoint {
  const state = player.session.checkpoint();
  if (state === undefined) throw new Error("The session gave no checkpoint");
  return structuredClone({ applied: player.applied, state });
}

async function reload(): Promise<Checkpoint> {
  const [checkpoint, { recording }] = [takeCheckpoint(), player];
  await player.session.close();
  player = await startPlayer(recording, { content }, checkpoint);
  expect(player.recording.actions.slice(recording.actions.length)).toMatchObject([{ input: { type: "restart" } }]);
  return checkpoint;
}

beforeEach(async () => {
  player = new Player(await startSession({ seed: 7, content }));
}, timeoutMs);
afterEach(() => player.session.close());

it(
  "keeps objects, containers, files, shells and the lesson, and replays exactly",
  async () => {
    await setUp(`lenj learn start containers
      kubectl run custom --image=lenj.local/web:2 --env=PORT=9000; lenj learn check 1
      kubectl apply -f examples/deployment.yaml -f examples/service.yaml
      echo 'let n = 0; listen(8080, () => "visit " + ++n)' > counter.js; lenj image define counter:1 counter.js
      kubectl run redis --image=redis
      kubectl run slow --image=lenj.local/web:1 -- sh -c 'sleep 5; export VERSION=late; exec node /app/server.mjs'
      kubectl run done --image=busybox --restart=Never -- echo finished
      kubectl rollout status deployment/web; sleep 10
      kubectl exec redis -- redis-cli set order 42
      kubectl exec slow -- sh -c 'echo draft > /tmp/draft; wget -qO- --post-data= http://localhost:8080/unhealthy'
      kubectl run sleeper --image=busybox --restart=Never -- sleep 60; sleep 40
      etcdctl put /mine value; rm examples/pod.yaml; mkdir -p empty; cd /tmp; alias k=kubectl; COLOR=blue`);
    await player.act({ type: "line", terminal: 2, text: "kubectl get configmaps -w" });
    await wait(500);
    const describe = `k get pods custom redis slow done -o yaml; k get deployments,replicasets,services,endpointslices -o yaml
      k get pods -l app=web -o yaml; k logs done; k logs redis; k logs custom
      k exec redis -- redis-cli get order; k exec slow -- sh -c 'cat /tmp/draft; wget -qO- http://localhost:8080/healthz'
      etcdctl get /mine; find /home; pwd; echo $COLOR; k config view; lenj learn list; lenj image list`;
    const before = await run(describe);
    expect(before).toMatch(/finished\n.*42\ndraft\n.*503.*value\n.*\/tmp\nblue\n.*\(started\).*counter/s);
    const learnState = player.session.learnHost.state.read();
    const { originMs } = player.session;

    const checkpoint = await reload();
    expect(player.session.terminal.takeOutput()).toMatch(/Started containers.*continues from a checkpoint/s);
    expect([player.session.learnHost.state.read(), player.session.originMs]).toEqual([learnState, originMs]);
    await wait(30_000);
    expect(await run(describe)).toBe(before);
    expect(await run("k get pod sleeper")).toContain("Completed");
    expect(await run("k run counter --image=counter:1; sleep 5; k exec counter -- wget -qO- http://localhost:8080/")).toMatch(/visit 1$/);
    expect(await run("k exec slow -- sh -c 'wget -qO- http://localhost:8080/; wget -qO- http://web/'")).toMatch(/version late.*from web-/s);
    await run("k create configmap afterwards");
    expect(player.session.terminals[2].takeOutput()).toMatch(/Starting again: kubectl get configmaps -w.*afterwards/s);

    const recording = readRecording(JSON.parse(JSON.stringify(player.recording)));
    for (const from of [undefined, checkpoint]) {
      await player.session.close();
      player = await startPlayer(recording, { content }, from);
      await player.advance(recording.end ?? { timeMs: 0 });
      expect(player.isTraceEqual).toBe(true);
    }
  },
  timeoutMs,
);

it(
  "keeps faults in effect, with their IDs and deadlines, and goes on working at once",
  async () => {
    await setUp(`kubectl apply -f examples/deployment.yaml -f examples/service.yaml; kubectl rollout status deployment/web
      kubectl run frozen --image=lenj.local/web:1 --overrides='{"spec":{"nodeName":"node-1"}}'; sleep 3
      lenj kill dns-1 --for 1s; sleep 2
      lenj kill store-3 --hold; lenj pause node-1/proxy --hold; lenj partition node-2; lenj power off node-3
      lenj pause pod/frozen; lenj kill scheduler-1 --for 50s; kubectl run waiting --image=nginx; sleep 25`);
    const observe = async (): Promise<unknown> => {
      const { faults = [], endedFaults, nodes, cuts, processes } = await player.session.lab.observer.lab.status();
      const rules = player.session.lab.nodes.get("node-1")?.rules();
      return {
        faults: faults.toSorted((a, b) => a.id.localeCompare(b.id)),
        endedFaults,
        nodes,
        cuts,
        rules,
        states: processes.map(({ state, role }) => [state, role]),
      };
    };
    const before = await observe();
    await reload();
    await wait(10_000);
    expect(await observe()).toEqual(before);
    expect(await run("kubectl get pod waiting")).toContain("Pending");
    expect(await run("curl -sS -m 1 http://$(kubectl get pod frozen -o jsonpath='{.status.podIP}'):8080/")).toMatch(/timed out/i);
    await wait(15_000);
    expect(await run("lenj faults")).not.toContain("scheduler-1");
    await run("lenj clear --all; sleep 30");
    expect(await run("lenj faults; kubectl get nodes; kubectl get pod waiting")).toMatch(/No .*( Ready .*){3}Running/s);

    await reload();
    expect(await run("kubectl create deployment next --image=nginx; sleep 3; kubectl get deployment next")).toContain("1/1");
  },
  timeoutMs,
);

it(
  "gives no checkpoint of what a restart would lose",
  async () => {
    for (const [start, end] of [
      ["sleep 3; touch late", "true"],
      ["sleep 3 &", "true"],
      ["lenj kill store-1 --hold; lenj kill store-2 --hold", "lenj start store-1; lenj start store-2"],
      ["kubectl run loop --image=busybox -- sh -c 'while true; do sleep 1; done'", "kubectl delete pod loop --now"],
      ["echo 'listen(80, () => 1)' > a.js; lenj image define a:1 a.js; kubectl run a --image=a:1", "kubectl delete pod a --now"],
      ["lenj throttle scheduler-1", "lenj clear --all"],
    ] as const) {
      await player.act({ type: "line", text: start });
      await wait(2_900);
      expect([start, player.session.checkpoint()]).toEqual([start, undefined]);
      await player.act({ type: "line", text: end });
      await wait(10_000);
      expect(player.session.checkpoint()).toBeDefined();
    }
  },
  timeoutMs,
);

it(
  "counts no change in an idle cluster, so that it takes few checkpoints",
  async () => {
    await wait(20_000);
    const { lab } = player.session;
    const before = lab.changeCount;
    await wait(20_000);
    expect(lab.changeCount).toBe(before);
    await run("kubectl create configmap one");
    expect(lab.changeCount).toBe(before + 1);
  },
  timeoutMs,
);

it(
  "replays if a checkpoint cannot be restored",
  async () => {
    await run("lenj partition node-1; lenj heal node-1 node-2");
    const [checkpoint, { recording }] = [takeCheckpoint(), player];
    await player.session.close();
    player = await startPlayer(recording, { content }, checkpoint);
    await player.advance(recording.end);
    expect([player.recording.actions, player.isTraceEqual]).toEqual([recording.actions, true]);
  },
  timeoutMs,
);
