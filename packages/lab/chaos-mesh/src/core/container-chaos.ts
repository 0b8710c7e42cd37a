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
  const [, count, prefix = " ", binary] = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i)?)?b?$/.exec(given.toLowerCase()) ?? [];
  const bytes = Math.round(Number(count) * (binary === undefined ? 1_000 : 1_024) ** " kmgt".indexOf(prefix));
  return bytes > 0 ? { bytes } : undefined;
});

const options = unsupported("Lenj does not run stress-ng; use workers, load and size");
const workers = integer(1, 8_192);
const stressors = {
  cpu: object({ workers }, { load: integer(0, 100), options }),
  memory: object({ size }, { workers, options, oomScoreAdj: unsupported("the OOM score of the stress process is fixed") }),
};

export const stressChaos = refine(
  object({ ...selectionFields, stressors: object({}, stressors) }, { ...containerFields, stressngStressors: options }),
  (spec, refuse): Experiment => {
    const { cpu, memory } = spec.stressors;
    if (cpu === undefined && memory === undefined) refuse("needs cpu or memory", "stressors");
    return {
      ...experimentOf(spec, [{ type: "stress", cpus: cpu?.workers, loadPercent: cpu?.load, memoryBytes: memory?.size.bytes }], refuse),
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
