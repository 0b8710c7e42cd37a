// PodChaos, StressChaos, IOChaos and TimeChaos. Pure.
import { checkAction, containerFields, type Experiment, experimentOf } from "./experiment.js";
import { duration, integer, listOf, matching, object, oneOf, parsed, parseMs, refine, text, unsupported } from "./fields.js";
import { selectionFields } from "./selection.js";

export const podChaos = refine(
  object(
    { ...selectionFields, action: oneOf("pod-kill", "pod-failure", "container-kill") },
    { ...containerFields, gracePeriod: unsupported("pod-kill deletes the pod at once") },
  ),
  (spec, refuse): Experiment => {
    const { action, containerNames = [] } = spec;
    checkAction(spec, action === "container-kill" ? { needs: ["containerNames"] } : { excludes: ["containerNames"] }, refuse);
    return {
      ...experimentOf(spec, [{ type: "kill", hold: action === "pod-failure", deletePod: action === "pod-kill" }], refuse),
      ...(action !== "pod-failure" && { isOneShot: true, durationMs: undefined }),
      ...(action === "container-kill" && { containerNames }),
    };
  },
);

const size = parsed("a size such as 256MB, 1GiB or 25%", (given): { bytes?: number; percent?: number } | undefined => {
  if (/^([1-9]\d?|100)%$/.test(given)) return { percent: Number.parseInt(given, 10) };
  const [, count, prefix = " ", binary] = /^(\d+(?:\.\d+)?)(?:([kmgt])(i)?)?b?$/.exec(given.toLowerCase()) ?? [];
  const bytes = Math.round(Number(count) * (binary === undefined ? 1_000 : 1_024) ** " kmgt".indexOf(prefix));
  return bytes > 0 ? { bytes } : undefined;
});

const options = unsupported("Lenj does not run stress-ng; use workers, load and size");
const workers = integer(1, 8_192);

const stressOptions = { cpu: /^(--cpu|-c)$/, load: /^(--cpu-load|-l)$/, hdd: /^(--hdd|-d)$/, timeout: /^(--timeout|-t)$/ };

/** As in stress-ng, the last value of an option counts. The timeout is in seconds. */
const cpuOptions = refine(listOf(text), (given, refuse) => {
  const values: Partial<Record<keyof typeof stressOptions, number>> = {};
  for (const [, flag = "", value = ""] of given.join(" ").matchAll(/([^\s=]+)(?:[\s=]+([^-\s]\S*))?/g)) {
    const name = (Object.keys(stressOptions) as (keyof typeof stressOptions)[]).find((one) => stressOptions[one].test(flag));
    const [, count, unit = ""] = (name === "timeout" ? /^([1-9]\d*)([smh]?)$/ : /^([1-9]\d*)$/).exec(value) ?? [];
    if (name === undefined) refuse(`is not supported with ${flag}: Lenj knows --cpu, --cpu-load, --hdd and --timeout`);
    else if (count === undefined) refuse(`needs a number above 0 after ${flag}`);
    else values[name] = Number(count) * ({ m: 60, h: 3_600 }[unit] ?? 1);
  }
  return values;
});

const stressors = {
  cpu: object({ workers }, { load: integer(0, 100), options: cpuOptions }),
  memory: object({ size, workers }, { options, oomScoreAdj: integer(-1_000, 1_000) }),
};

export const stressChaos = refine(
  object({ ...selectionFields, stressors: object({}, stressors) }, { ...containerFields, stressngStressors: options }),
  (spec, refuse): Experiment => {
    const { cpu, memory } = spec.stressors;
    if (cpu === undefined && memory === undefined) refuse("needs cpu or memory", "stressors");
    const { cpu: cpus = cpu?.workers, load: loadPercent = cpu?.load, hdd: diskWriters, timeout } = cpu?.options ?? {};
    const durationMs = timeout === undefined ? spec.duration : Math.min(timeout * 1_000, spec.duration ?? Number.POSITIVE_INFINITY);
    if (memory !== undefined && durationMs !== spec.duration)
      refuse("is not supported with a --timeout that ends the CPU stress before the memory stress", "stressors", "cpu", "options");
    const oomScoreAdj = memory?.oomScoreAdj ? String(memory.oomScoreAdj) : undefined;
    return {
      ...experimentOf(spec, [{ type: "stress", cpus, loadPercent, diskWriters, memoryBytes: memory?.size.bytes, oomScoreAdj }], refuse),
      durationMs,
      memoryPercent: memory?.size.percent,
      containerNames: spec.containerNames ?? [],
    };
  },
);

const onlyCalls = "Lenj delays or fails file operations, but does not change their results";
const ioAction = refine(oneOf("latency", "fault", "attrOverride", "mistake"), (action, refuse) => {
  if (action !== "latency" && action !== "fault") refuse(`${action} is not supported: use latency or fault`);
  return action;
});

export const ioChaos = refine(
  object(
    { ...selectionFields, action: ioAction, volumePath: matching("an absolute path", /^\//) },
    {
      ...containerFields,
      delay: duration,
      errno: integer(0, 4_095),
      path: text,
      methods: listOf(matching("a file operation such as read", /^[a-z]+$/i)),
      percent: integer(0, 100),
      attr: unsupported(onlyCalls),
      mistake: unsupported(onlyCalls),
    },
  ),
  (spec, refuse): Experiment => {
    const { action, delay: delayMs, volumePath: volume, path, percent, containerNames = [] } = spec;
    checkAction(spec, action === "latency" ? { needs: ["delay"], excludes: ["errno"] } : { needs: ["errno"], excludes: ["delay"] }, refuse);
    const [errorNumber, methods] = [spec.errno || undefined, spec.methods?.join().toLowerCase() || undefined];
    return { ...experimentOf(spec, [{ type: "io-fault", delayMs, errorNumber, volume, path, methods, percent }], refuse), containerNames };
  },
);

export const timeChaos = refine(
  object(
    {
      ...selectionFields,
      timeOffset: parsed("an offset of at least 1ms, such as -10m", (given) => Math.round(parseMs(given)) || undefined),
    },
    { ...containerFields, clockIds: listOf(matching("a clock ID such as CLOCK_REALTIME", /^CLOCK_[A-Z_]+$/)) },
  ),
  (spec, refuse): Experiment => ({
    ...experimentOf(spec, [{ type: "clock-skew", skewMs: spec.timeOffset, clocks: spec.clockIds?.join() || undefined }], refuse),
    containerNames: spec.containerNames ?? [],
  }),
);
