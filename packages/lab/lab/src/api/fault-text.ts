// Reads the parameters of faults as users write them: on the command line, in experiment files and in the dashboard. Pure.
import { isValidValue, type Parameter, type ParameterValue, type Unit } from "@lenj/faults";
import { readBitsPerSecond, readBytes, readDurationMs } from "../text/units.js";

const readers: Readonly<Record<Unit, (text: string) => unknown>> = {
  duration: readDurationMs,
  offset: (text) => Math.round(readDurationMs(text) ?? Number.NaN),
  percent: (text) => Number(/^(\d+(?:\.\d+)?)%?$/.exec(text)?.[1]),
  bitrate: readBitsPerSecond,
  bytes: readBytes,
  count: (text) => Number(/^\d+$/.exec(text)?.[0]),
  flag: (text) => (text === "true" || text === "false" ? text === "true" : undefined),
  host: (text) => text,
  text: (text) => text,
  choice: (text) => text,
};

/** Undefined for invalid text; `expectationOf(parameter)` then says what is valid. */
export function readParameter(parameter: Parameter, text: string): ParameterValue | undefined {
  const value = readers[parameter.unit](text);
  return isValidValue(parameter, value) ? value : undefined;
}
