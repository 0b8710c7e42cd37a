// A quick selection of the suite that `npm run test:judge` runs. Its sound twins have no bound that a busy host could break.
import { rmSync } from "node:fs";
import { runCase } from "./judge-suite.js";
import { describeLab, directoryForLab, Lab } from "./lab.js";

describeLab("the verdict", () => {
  let [lab, scratch] = [new Lab(""), ""];

  beforeAll(async () => {
    scratch = directoryForLab("judge");
    lab = await Lab.shared();
  }, 180_000);

  afterAll(() => rmSync(scratch, { recursive: true, force: true }));

  it.each([
    ["own/ignored-error", /BROKEN: client db: \d+ lost write/],
    ["own/duplicate", /BROKEN: client db: \d+ unexpected value/],
    ["own/stale-replica", /BROKEN: client db: \d+ stale read/],
  ])(
    "tells %s from its sound twin",
    async (name, finding) => {
      const [broken, sound] = await Promise.all([runCase(lab, scratch, name, "broken"), runCase(lab, scratch, name, "sound")]);
      expect(broken).toEqual({ result: "FAILED", output: expect.stringMatching(finding) });
      expect(sound).toMatchObject({ result: "PASSED", output: expect.stringContaining("the lab and 1 workload") });
    },
    300_000,
  );
});
