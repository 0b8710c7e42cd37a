import type { KubeObject } from "@lenj/client";
import { objectOf, traceOf } from "../testing/traces.js";
import { listMaskedFields, listUnmatchedPatterns } from "./coverage.js";
import { canonicalName, learnNames } from "./names.js";
import { compareState } from "./oracles.js";
import { learnReference } from "./reference.js";
import { Silence } from "./silence.js";
import { stateOf } from "./state.js";
import { findTimes, maskTimes } from "./times.js";

/** Each run has one state for each step. Returns the paths that differ after the last step. */
function differences(references: KubeObject[][][], run: KubeObject[][], more: object = {}): string[] {
  const reference = learnReference(references.map((states) => traceOf(states)));
  const [previous, last] = [run.at(-2), run.at(-1) ?? []];
  const comparison = {
    reference,
    step: run.length - 1,
    ignore: [],
    previous: previous && stateOf({ objects: previous, deleted: [] }, reference.names),
  };
  return compareState({ objects: last, deleted: [], ...more }, comparison).flatMap(({ fields }) => fields.map(({ path }) => path));
}

const thing = (content: object, metadata: object = {}): KubeObject => objectOf("Thing", "a", content, metadata);
const differ = (right: object, wrong: object): string[] => differences([[[thing(right)]]], [[thing(wrong)]]);
const passwords = ["first-secret", "second-secret", "third-secret"];

describe("fields", () => {
  it.each(["revision", "generation", "resourceVersion", "nodeName", "nodePort", "containerID"])(
    "are compared if they are called %s",
    (key) => {
      expect(differ({ status: { [key]: 1 } }, { status: { [key]: 2 } })).toEqual([`status.${key}`]);
    },
  );

  it("include empty objects, empty lists and the order of lists", () => {
    expect(differ({ status: {} }, { status: { rules: {}, list: [] } })).toEqual(["status", "status.list", "status.rules"]);
    expect(differ({ env: [{ name: "a" }, { name: "b" }] }, { env: [{ name: "b" }, { name: "a" }] })).toEqual(["env"]);
    expect(differ({ args: ["a", "b"] }, { args: ["b", "a"] })).toEqual(["args[0]", "args[1]"]);
  });

  it("include the items of a list whose order is random", () => {
    const runs = [
      ["a", "b"],
      ["b", "a"],
    ].map((peers) => [[thing({ peers })]]);
    expect([differences(runs, [[thing({ peers: ["b", "a"] })]]), differences(runs, [[thing({ peers: ["b", "b"] })]])]).toEqual([
      [],
      ["peers[*]"],
    ]);
  });

  it("include the presence of a timestamp, and its value unless it is a time of the run", () => {
    const wallMs = Date.parse("2027-01-01T10:00:00Z");
    const fieldsAt = (at: string) =>
      stateOf({ objects: [thing({ at })], deleted: [], wallMs }, { stable: [], patterns: [] })["Thing/default/a"]?.fields;
    expect(["2027-01-01T10:12:00Z", "2030-01-01T00:00:00Z"].map((at) => fieldsAt(at)?.["at"])).toEqual(["<time>", "2030-01-01T00:00:00Z"]);
    expect(differ({ status: { a: 1, at: "2027-01-01T10:12:00Z" } }, { status: { a: 1 } })).toEqual(["status.at"]);
  });

  it("include a recent time that the user wrote, but not a Unix time of the run", () => {
    const time = { wallMs: 1_798_797_600_000, givenTimes: findTimes([{ restartAt: "2027-01-01T09:00:00Z" }]) };
    const texts = ["2027-01-01T09:00:00.000Z", "2027-01-01T10:00:01Z", "1798797601", "at 1798797601234", "1798797601.25", "1073741824"];
    expect(texts.map((text) => maskTimes(text, time))).toEqual([texts[0], "<time>", "<time>", "at <time>", "<time>", texts[5]]);
  });

  it.each(["202701011001", "20270101-100159", "2027-01-01-10-01-59", "20270101t1001", "Fri, 01 Jan 2027 10:01:59"])(
    "and names leave out the time %s, unless it is long ago",
    (time) => {
      const names = learnNames([["job-202701011000"]], { wallMs: 1_798_797_600_000 });
      const old = `job-${time.replace("2027", "2026")}`;
      expect([canonicalName(`job-${time}`, names), maskTimes(old, names.time)]).toEqual(["job-*", old]);
    },
  );

  it("follow an address to its Service, and tell a former address from the current one", () => {
    const state = (current: string, copy: string): KubeObject[][] => [
      [objectOf("Service", "s", { spec: { clusterIPs: [current] } }), thing({ peer: `${copy}:80` })],
    ];
    const runs = [state("10.96.0.5", "10.96.0.5")];
    expect(differences(runs, state("10.96.7.7", "10.96.7.7"))).toEqual([]);
    expect(differences(runs, state("10.96.7.7", "10.96.0.5"), { former: [["10.96.0.5", "address"]] })).toEqual(["peer"]);
    expect(differences([state("10.96.0.5", "10-96-0-5.pod")], state("10.96.7.7", "10-96-7-7.pod"))).toEqual([]);
    expect(differ({ cidr: "10.244.1.0/24" }, { cidr: "10.244.2.0/24" })).toEqual(["cidr"]);
  });

  it("tell a generated name from one that a later step has superseded", () => {
    const snapshot = (used: string, step = 1) => ({
      objects: [
        thing({ used }),
        ...["key-bbbbb", "key-ccccc"].map((name) => objectOf("Secret", name, {}, { generateName: "key-", uid: uidOf(name) })),
      ],
      deleted: [],
      created: { [uidOf("key-bbbbb")]: 0, [uidOf("key-ccccc")]: step },
    });
    const uidOf = (name: string): string => `000${name.slice(-5)}-0000-0000-0000-000000000000`;
    const trace = traceOf([[]]);
    const reference = learnReference([{ ...trace, stages: trace.stages.map((stage) => ({ ...stage, ...snapshot("key-ccccc") })) }]);
    const comparison = { reference, step: 0, ignore: [] };
    expect(compareState(snapshot("key-bbbbb"), comparison).flatMap(({ fields }) => fields)).toEqual([
      { path: "used", expected: "key-*", actual: "key-*<superseded>" },
    ]);
    expect(compareState(snapshot("key-ccccc", 0), { ...comparison, skippedStep: 0 })).toEqual([]);
  });

  it("leave out the random name of a pod's token volume, also where a volume is mounted twice", () => {
    const pod = (suffix: string): KubeObject[][] => [
      [objectOf("Pod", "p", { volumeMounts: [{ name: "a" }, { name: "a" }, { name: `kube-api-access-${suffix}` }] })],
    ];
    expect(differences([pod("b2c4d")], pod("x7z9w"))).toEqual([]);
  });

  it("may follow a masked field, but a counter does not by chance", () => {
    const state = (nodeName: string, node: string): KubeObject[][] => [[objectOf("Pod", "p", { spec: { nodeName } }), thing({ node })]];
    expect([differences([state("n1", "n1")], state("n2", "n2")), differences([state("n1", "n1")], state("n1", "n2"))]).toEqual([
      [],
      ["node"],
    ]);
    const counted = (n: number): KubeObject[][] => [[thing({ status: { lastGeneration: n, rollouts: n } }, { generation: n })]];
    expect(differences([counted(2)], counted(3))).toEqual(["status.rollouts"]);
    const told = (n: number, shown = n): KubeObject[][] => [[thing({ message: `Generation ${shown} is done.` }, { generation: n })]];
    expect([differences([told(2)], told(3)), differences([told(2)], told(3, 1))]).toEqual([[], ["message"]]);
  });
});

describe("an object that is older than the run", () => {
  const [original, changed] = [thing({ data: { a: "1" } }), thing({ data: { a: "2" } })];
  /** Each run has left it alone, or has written it and ended with these objects. */
  function messagesOf(...runs: (KubeObject[] | undefined)[]): string[] {
    const [right, run] = runs.map((objects) => ({ objects: objects ?? [], deleted: [], originals: objects ? [original] : [] }));
    const trace = traceOf([[]]);
    const reference = learnReference([{ ...trace, stages: trace.stages.map((stage) => ({ ...stage, ...right })) }]);
    return compareState(run ?? { objects: [], deleted: [] }, { reference, step: 0, ignore: [] }).map(({ message }) => message);
  }

  it("is compared in its first state if only one of the runs has written it", () => {
    expect([messagesOf([original], undefined), messagesOf(undefined, [original])]).toEqual([[], []]);
    expect([...messagesOf([changed], undefined), ...messagesOf(undefined, [changed]), ...messagesOf(undefined, [])]).toEqual([
      expect.stringContaining("different state"),
      expect.stringContaining("different state"),
      expect.stringContaining("is missing"),
    ]);
  });
});

describe("values that vary", () => {
  const state = (password: string, copy = password): KubeObject[] => [
    objectOf("Secret", "s", { data: { password: btoa(password) } }),
    thing({ copy, url: `db://user:${copy}@host` }),
  ];
  const runs = passwords.map((password) => [state(password), state(password)]);

  it("must keep their relations to each other", () => {
    expect(differences(runs, [state("another-one"), state("another-one")])).toEqual([]);
    expect(differences(runs, [state("another-one", "outdated"), state("another-one", "outdated")])).toEqual([
      "data.password",
      "copy",
      "url",
    ]);
  });

  it("must contain a value that they have in base64 within base64", () => {
    const login = (password: string, used = password): KubeObject[][] => [
      [thing({ password, config: btoa(`{"auth":"${btoa(`user:${used}`)}"}`) })],
    ];
    const references = passwords.map((password) => login(password));
    expect([differences(references, login("another")), differences(references, login("another", "outdated"))]).toEqual([[], ["config"]]);
  });

  it.each([
    ["a URL", encodeURIComponent],
    ["JSON", (text: string) => JSON.stringify(text).replaceAll("&", "\\u0026")],
    ["XML", (text: string) => text.replaceAll("&", "&amp;").replaceAll('"', "&#34;")],
  ])("must contain a value that they have escaped as in %s", (_, escaped) => {
    const login = (password: string, used = password): KubeObject[][] => [
      [thing({ password: `${password}&"/`, config: btoa(`user:${escaped(`${used}&"/`)}@db`) })],
    ];
    const references = passwords.map((password) => login(password));
    expect([differences(references, login("another")), differences(references, login("another", "outdated"))]).toEqual([[], ["config"]]);
  });

  it("must contain a short value if they have it as a word", () => {
    const ports = (port: number, used = port): KubeObject[][] => [[thing({ port, url: `db:${used}/x`, key: `a${used}b` })]];
    const references = [80, 443, 5432].map((port) => ports(port));
    expect([differences(references, ports(81)), differences(references, ports(81, 8181))]).toEqual([[], ["url"]]);
    const attempts = (count: number): KubeObject[][] => [[thing({ count, text: `1 of 2, id${count}` })]];
    expect(differences([attempts(1), attempts(2)], attempts(3))).toEqual([]);
  });

  it("must keep the words that they have in every run, also in base64", () => {
    const file = (password: string, level = "info"): KubeObject[][] => [[thing({ file: btoa(`password=${password}\nlevel=${level}\n`) })]];
    const references = passwords.map((password) => file(password));
    expect([differences(references, file("other")), differences(references, file("other", "debug"))]).toEqual([[], ["file"]]);
  });

  it("must stay as they were, or change, if they do so in every run", () => {
    expect(differences(runs, [state("another-one"), state("regenerated")])).toContain("data.password");
    const rotated = passwords.map((password) => [state(password), state(password.toUpperCase())]);
    expect(differences(rotated, [state("another-one"), state("regenerated")])).toEqual([]);
    expect(differences(rotated, [state("1234abcd"), state("12345678")])).toEqual([]);
    expect(differences(rotated, [state("another-one"), state("another-one")])).toContain("data.password");
  });

  it("must move to another field if they do so in every run", () => {
    const rotation = (first: string, previous = first): KubeObject[][] => [
      [thing({ current: first })],
      [thing({ current: btoa(`!${first}`).slice(1), previous })],
    ];
    const references = passwords.map((password) => rotation(password));
    expect([differences(references, rotation("another")), differences(references, rotation("another", "unused"))]).toEqual([
      [],
      ["previous"],
    ]);
  });

  it("must keep their number of lines", () => {
    const file = (...hashes: string[]): KubeObject[][] => [[thing({ users: btoa(hashes.map((hash) => `user:${hash}\n`).join("")) })]];
    const references = passwords.map((password) => file(password));
    expect([differences(references, file("a")), differences(references, file("a", "b"))]).toEqual([[], ["users"]]);
  });

  it("may be the keys of a map, which are then counted and related", () => {
    const ring = (active: string, ids = [active], type = "rsa"): KubeObject[][] => [
      [thing({ active, keys: { fixed: 1, ...Object.fromEntries(ids.map((id) => [`key-${id}`, { type }])) } })],
    ];
    const references = passwords.map((password) => ring(password));
    const runs = [ring("fourth"), ring("fourth", ["eighth"]), ring("fourth", undefined, "ec"), ring("fourth", ["fourth", "eighth"])];
    expect(runs.map((run) => differences(references, run))).toEqual([
      [],
      ["keys.key-*[key]"],
      ["keys.key-*.type"],
      ["keys.key-*.type", "keys.key-*[key]"],
    ]);
  });

  it("must move if they are times that move by days, but not by seconds", () => {
    const expiries = (...seconds: number[]): KubeObject[][] => seconds.map((offset) => [thing({ expiresAt: 2e9 + offset })]);
    const judge = (step: number) => differences([expiries(0, step), expiries(1, step + 1)], expiries(2, 2));
    expect([judge(5e6), judge(10)]).toEqual([["expiresAt"], []]);
  });

  it("are listed in the report", () => {
    const traces = runs.map((states) => traceOf(states));
    expect(listUnmatchedPatterns(learnReference(traces), ["Thing url", "Secret", "Secrte", "Thing ur"])).toEqual(["Secrte", "Thing ur"]);
    expect(listMaskedFields(learnReference(traces), traces, ["Thing url"])).toEqual([
      { field: "Secret/default/s data.password", reason: "varies" },
      { field: "Secret/default/s metadata.uid", reason: "built-in" },
      { field: "Thing/default/a copy", reason: "varies" },
      { field: "Thing/default/a metadata.uid", reason: "built-in" },
      { field: "Thing/default/a url", reason: "ignored" },
    ]);
  });
});

describe("a long wait", () => {
  function driftOf(periodMs: number, count: number): number {
    const silence = new Silence();
    for (let left = count; left > 0 && (silence.ms += periodMs) < 720_000; left--)
      silence.onRound([{ object: thing({}), path: "status.n" }], false, 720_000);
    return silence.drift.length;
  }

  it("ends although a field changes periodically, and tells that from a rollout", () => {
    expect([driftOf(300_000, Number.POSITIVE_INFINITY) > 0, driftOf(10_000, 20)]).toEqual([true, 0]);
  });
});
