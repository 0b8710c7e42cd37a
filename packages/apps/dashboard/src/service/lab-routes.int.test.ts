import { type InProcessLab, startInProcessLab } from "@lenj/lab/in-process";
import { changeLab } from "./lab-routes.js";

describe("the routes that change a lab", () => {
  let started: InProcessLab;
  const post = async (path: string): Promise<string | undefined> => (await changeLab(started.lab, new URL(path, "http://localhost")))?.text;

  beforeAll(async () => {
    started = await startInProcessLab({ nodes: 1 });
  }, 60_000);
  afterEach(() => started.lab.clear({}));
  afterAll(() => started.close());

  it.each([
    ["/inject?type=delay&target=node-1&latency=1s", { type: "delay", target: "node-1", delayMs: 1_000 }, "/clear?id=ID"],
    ["/inject?type=kill&target=scheduler-1&hold=true", { type: "kill", target: "scheduler-1", hold: true }, "/start?target=scheduler-1"],
    ["/inject?type=pause&target=scheduler-1", { type: "pause", target: "scheduler-1" }, "/resume?target=scheduler-1"],
    ["/inject?type=power-off&target=node-1", { type: "power-off", target: "node-1" }, "/power-on?target=node-1"],
    ["/inject?type=partition&target=node-1&from=apiserver-1", { type: "partition", target: "node-1", from: "apiserver-1" }, "/clear?id=ID"],
  ])("%s injects a fault that can be ended", async (path, fault, end) => {
    await post(path);
    const active = await started.lab.faults();
    expect(active.map((one) => one.fault)).toEqual([fault]);
    await post(end.replace("ID", active[0]?.id ?? ""));
    expect(await started.lab.faults()).toEqual([]);
  });

  it("refuse bad parameters, and leave other paths alone", async () => {
    await expect(post("/inject?type=delay&target=node-1&latency=soon")).rejects.toThrow("latency must be a duration");
    await expect(post("/inject?type=dely&target=node-1")).rejects.toThrow('Unknown fault "dely"');
    await expect(post("/inject?type=pause&target=node-1&for=long")).rejects.toThrow('Invalid duration "long"');
    expect(await post("/pod")).toBeUndefined();
  });
});
