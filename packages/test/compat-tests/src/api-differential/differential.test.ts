// The generator and the comparer themselves.
import { builtinResources } from "@lenj/api";
import { compareOutcomes, outcomeOf, type Response } from "./compare.js";
import { explain } from "./explained.js";
import { requestsOf } from "./play.js";
import { parseRecording, Recording, summaryOf } from "./recording.js";
import { Report } from "./report.js";
import { generateScenarios, type Request, type Scenario } from "./scenarios.js";

const requestsFor = (kinds: string[], seed = 1): Request[] => generateScenarios({ seed, kinds, allVerbs: false }).flatMap(requestsOf);

describe("the generator", () => {
  const scenarios = generateScenarios({ seed: 1, kinds: [], allVerbs: false });
  const requests = scenarios.flatMap(requestsOf);

  it("covers every kind that can be created, with an id for each request", () => {
    const kinds = builtinResources
      .filter(({ verbs }) => verbs.includes("create"))
      .map(({ gvk }) => `${gvk.kind}.${gvk.group}/${gvk.version}`);
    expect(new Set(scenarios.map(({ kind }) => kind))).toEqual(new Set([...kinds, "Widget.lenj.example/v1"]));
    expect(new Set(requests.map(({ id }) => id)).size).toBe(requests.length);
  });

  it("depends on the seed, and not on the other kinds", () => {
    expect(requestsFor(["job"])).toEqual(requests.filter(({ id }) => id.startsWith("Job.")));
    expect(requestsFor(["job"], 2)).not.toEqual(requestsFor(["job"]));
  });

  it("stores no address outside loopback that a server would dial", () => {
    const stored = scenarios.flatMap(({ prerequisites, before, after }) => [...prerequisites, ...before, ...after]);
    const urls = stored.flatMap(({ body }) => body.match(/https?:\/\/[^/"]+/g) ?? []);
    expect(urls.filter((url) => !url.startsWith("https://127.0.0.1"))).toEqual([]);
  });

  it("names the kinds when one is unknown", () => {
    expect(() => requestsFor(["Pods"])).toThrow(/Unknown kind "Pods".* Pod,/);
  });
});

describe("the comparer", () => {
  const response = (code: number, body: object, warnings: string[] = []): Response => ({ code, warnings, body: JSON.stringify(body) });
  const created = (spec: object, metadata: object = {}): Response => response(201, { metadata, spec });
  const invalid = (field: string, reason: string): Response =>
    response(422, { reason: "Invalid", details: { causes: [{ field, reason }] } });
  const signatures = (a: Response, b: Response): string[] =>
    compareOutcomes(outcomeOf("/", a), outcomeOf("/", b)).map(({ signature }) => signature);

  it.each<[string, Response, Response]>([
    ["object: spec.ports[].protocol", created({ ports: [{ protocol: "TCP" }] }), created({ ports: [{}] })],
    ["object: spec.list", created({ list: null }), created({ list: [] })],
    [
      "object: spec.n",
      { ...created({}), body: '{"spec":{"n":9007199254740993}}' },
      { ...created({}), body: '{"spec":{"n":9007199254740992}}' },
    ],
    ["object: metadata.managedFields./", created({}, { managedFields: [{ manager: "a" }] }), created({}, { managedFields: [] })],
    ["cause only upstream: spec.a[] FieldValueRequired", invalid("spec.a[1]", "FieldValueRequired"), created({})],
    ["cause only Lenj: spec.a FieldValueInvalid", invalid("spec.a", "FieldValueRequired"), invalid("spec.a", "FieldValueInvalid")],
    ["warning only upstream: old", response(201, {}, ["old"]), response(201, {})],
    ["verdict: upstream 409 AlreadyExists, Lenj 201 ", response(409, { reason: "AlreadyExists" }), created({})],
  ])("finds a seeded difference: %s", (signature, upstream, lenj) => {
    expect(signatures(upstream, lenj)).toContain(signature);
    expect(summaryOf(outcomeOf("/", upstream))).not.toBe(summaryOf(outcomeOf("/", lenj)));
    expect(explain("Pod./v1 minimal create spec.a omit", { signature, detail: "" })).toBeUndefined();
  });

  it("ignores what differs between any two runs", () => {
    const run = (n: number): Response => {
      const uid = `0000000${n}-0000-0000-0000-000000000000`;
      return created(
        { clusterIP: `10.96.0.${n}`, owner: uid },
        { uid, resourceVersion: `${n}`, creationTimestamp: `2026-01-0${n}T00:00:00Z` },
      );
    };
    expect(signatures(run(1), run(2))).toEqual([]);
  });

  it("groups differences by cause, and records only what both agree on", () => {
    const [scenario] = generateScenarios({ seed: 1, kinds: ["Lease"], allVerbs: false }) as [Scenario];
    const [report, recording] = [new Report("1.36"), new Recording()];
    const upstream = outcomeOf("/", invalid("spec.a", "FieldValueRequired"));
    const requests = scenario.absent.slice(0, 3);
    for (const [position, request] of requests.entries()) {
      const lenj = position < 2 ? outcomeOf("/", created({})) : upstream;
      report.add(scenario, request, upstream, lenj);
      recording.add(request, upstream, lenj);
    }
    expect(report.format()).toContain("3 requests, 2 differ in 1 ways");
    expect([...parseRecording(recording.format())]).toEqual([[requests[2]?.id, summaryOf(upstream)]]);
  });
});
