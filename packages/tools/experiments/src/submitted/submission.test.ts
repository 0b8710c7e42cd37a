import { readSubmission } from "./submission.js";

const read = (line: string): unknown =>
  readSubmission(
    { path: "experiments/mine.yaml", text: `name: x\nduration: 5s\n${line}\n${line.startsWith("load") ? "" : "load: {writes: {}}"}` },
    { "web.yaml": "" },
  );

it.each([
  ["setup: [{run: date}]", "runs a command on the host"],
  ["steps: [{at: 1s, run: date}]", "runs a command on the host"],
  ["steps: [{when: {run: date}, drain: node-1}]", "runs a command on the host"],
  ["probes: [{name: p, run: date}]", "runs a command on the host"],
  ["faults: [{when: {run: date}, kill: store-1}]", "runs a command on the host"],
  ["faults: [{at: 1s, pause: store-1, for: 2s, until: {run: date}}]", "runs a command on the host"],
  ["random: {every: 2s, choose: [{pause: store-1, for: 1s, until: {run: date}}]}", "runs a command on the host"],
  ["load: {clients: [{name: c, model: set, run: date}]}", "starts a client process"],
  ["probes: [{name: p, http: 'http://LOCALHOST/'}]", "connects to the host"],
  ["probes: [{name: p, http: 'http://127.1:1/'}]", "connects to the host"],
  ["probes: [{name: p, tcp: '127.0.0.1:1'}]", "connects to the host"],
  ["manifests: [../../package.json]", "reads only example files"],
  ["manifests: [/constructor]", "reads only example files"],
  ["steps: [{at: 1s, apply: /my.yaml}]", "reads only example files"],
  ["faults: [{at: 1s, chaos: ../../package.json}]", "is not an example file"],
])("refuses %s", (line, reason) => {
  expect(() => read(line)).toThrow(new RegExp(`^experiments/mine.yaml:3: .*${reason}`));
});

it("accepts example files, commands in pods and requests to Services", () => {
  const text = "manifests: [../web.yaml]\nprobes: [{name: a, in: pod/web, run: date}, {name: b, http: 'http://web/'}]";
  expect(read(text)).toMatchObject({ experiment: { manifests: ["../web.yaml"], probes: [{ name: "a" }, { name: "b" }] } });
});
