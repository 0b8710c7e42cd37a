import { FastClock, parseClockSpeed } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { describeFault } from "@lenj/faults";
import { planDiskFault } from "./disk-plan.js";
import { withSkew } from "./skewed-clock.js";

it("makes a disk slow and broken by what is asked of it, for all threads of the process", () => {
  const disk = { delayMs: 200, error: "full" } as const;
  expect(planDiskFault(7, disk)).toEqual(
    expect.arrayContaining(["-f", "--attach=7", "--inject=fsync,fdatasync:delay_enter=200000:error=ENOSPC"]),
  );
  expect(describeFault({ type: "io-fault", target: "store-1", ...disk })).toBe("has a disk that is full and takes 200 ms longer");
});

it("sets a clock ahead or behind, also one that goes fast", () => {
  const told = (args: readonly string[]): number => {
    const speed = parseClockSpeed(args.at(-1)?.replace("--clock-speed=", "") ?? "");
    const machine = new ManualClock();
    return speed === undefined ? Number.NaN : new FastClock(machine, speed).wallMs() - machine.wallMs();
  };
  expect(withSkew(["--v=1"], undefined)).toEqual(["--v=1"]);
  expect(told(withSkew(["--v=1"], 5_000))).toBe(5_000);
  expect(withSkew(["--clock-speed=x60@7", "--v=1"], -5_000)).toEqual(["--v=1", "--clock-speed=x60@7-5000"]);
});
