import { formatClockSpeed, parseClockSpeed } from "@lenj/base";

const flag = "--clock-speed=";

/** A component's flags for a clock that is so far ahead of the one that it had. */
export function withSkew(args: readonly string[], skewMs: number | undefined): readonly string[] {
  if (skewMs === undefined) return args;
  const given = args.find((arg) => arg.startsWith(flag));
  const speed = parseClockSpeed(given?.slice(flag.length) ?? "") ?? { rate: 1, sinceMs: 0 };
  return [...args.filter((arg) => arg !== given), `${flag}${formatClockSpeed({ ...speed, skewMs: (speed.skewMs ?? 0) + skewMs })}`];
}
