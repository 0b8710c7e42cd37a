import { silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import type { CgroupDriver } from "../core/cgroup.js";
import { chooseCgroupDriver } from "./choose-driver.js";

const choose = (configured: CgroupDriver, answer: CgroupDriver | undefined | Error, hasSystemd: boolean): Promise<CgroupDriver> => {
  const cgroupDriver = (): Promise<CgroupDriver | undefined> =>
    answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer);
  return chooseCgroupDriver(configured, { cri: { cgroupDriver }, clock: new ManualClock(), logger: silentLogger, hasSystemd });
};

it("does as the runtime says, else as configured", async () => {
  expect(await choose("cgroupfs", "systemd", true)).toBe("systemd");
  expect(await choose("systemd", "cgroupfs", false)).toBe("cgroupfs");
  expect(await choose("systemd", undefined, true)).toBe("systemd");
});

it("says what to change where systemd does not run", async () => {
  await expect(choose("systemd", undefined, false)).rejects.toThrow("systemd not running on this host");
});
