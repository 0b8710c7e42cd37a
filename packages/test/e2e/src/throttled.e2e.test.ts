// A control plane with a tenth of a CPU is slow, but fails no request.
import { describeLab, Lab } from "./lab.js";
import { APILoad, throttle } from "./throttling.js";

describeLab("a lab whose store and api-server share a tenth of a CPU", () => {
  let lab: Lab;

  beforeAll(async () => {
    lab = await Lab.own("--compact", "--nodes", "1");
  }, 240_000);

  afterAll(() => lab?.down(), 120_000);

  it("serves concurrent writers without an error while CRDs come and go", async () => {
    const processes = (await lab.processes()).filter(({ kind }) => kind === "store" || kind === "apiserver");
    expect(processes).toHaveLength(2);
    using load = await APILoad.of(lab);
    // The built-in part of the OpenAPI document would take most of the test's time.
    await load.cycleDefinition("warmups");
    using limit = throttle(
      processes.map(({ pid }) => pid as number),
      0.1,
    );
    let isChurning = true;
    const churn = async (): Promise<void> => {
      for (const plural of ["firsts", "seconds"]) await load.cycleDefinition(plural);
      isChurning = false;
    };
    const write = async (writer: number): Promise<void> => {
      for (let round = 0; round < 2 || isChurning; round += 1) await load.cycleConfigMap(`load-${writer}-${round}`);
    };
    await Promise.all([churn(), ...Array.from({ length: 6 }, (_, writer) => write(writer))]);
    expect(load.errors).toEqual([]);
    expect(load.requests).toBeGreaterThanOrEqual(60);
    expect(limit.throttledPeriods()).toBeGreaterThan(10);
  }, 360_000);
});
