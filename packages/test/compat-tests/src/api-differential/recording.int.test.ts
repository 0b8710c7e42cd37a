// Lenj's api-server against responses recorded from kube-apiserver. The package's README says how to see a difference in full.
import { outcomeOf } from "./compare.js";
import { comparedEmulation, emulationArgs } from "./emulation.js";
import { play, requestsOf, type Send } from "./play.js";
import { readRecording, summaryOf } from "./recording.js";
import { generateScenarios } from "./scenarios.js";
import { Servers } from "./servers.js";

describe.each(["1.33", "1.34", "1.36"])("Kubernetes %s", (release) => {
  const emulation = comparedEmulation(release);
  const recorded = readRecording(release);
  const scenarios = generateScenarios({ seed: 1, kinds: [], allVerbs: true }, emulation);
  const servers = new Servers();
  let send: Send;

  beforeAll(async () => {
    send = await servers.startLenj(...emulationArgs(emulation));
  }, 120_000);
  afterAll(() => servers.close());

  it("still generates every recorded request", () => {
    const ids = new Set(scenarios.flatMap(requestsOf).map(({ id }) => id));
    expect([...recorded.keys()].filter((id) => !ids.has(id))).toEqual([]);
  });

  it.each([...new Set([...recorded.keys()].map((id) => id.slice(0, id.indexOf(" "))))])(
    "answers as kube-apiserver: %s",
    async (kind) => {
      const differences: object[] = [];
      let compared = 0;
      for (const scenario of scenarios.filter((one) => one.kind === kind)) {
        const responses = await play(scenario, send, ({ id }) => recorded.has(id));
        for (const { id, url } of requestsOf(scenario)) {
          const [response, upstream] = [responses.get(id), recorded.get(id)];
          if (response === undefined || upstream === undefined) continue;
          compared++;
          if (summaryOf(outcomeOf(url, response)) !== upstream) differences.push({ id, upstream, lenj: response });
        }
      }
      expect(differences).toEqual([]);
      expect(compared).toBeGreaterThan(0);
    },
    120_000,
  );
});
