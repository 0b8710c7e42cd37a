// The differential test of the Kubernetes API: generated requests to kube-apiserver and to Lenj, responses compared.
import { kubernetesRelease } from "@lenj/base";
import { outcomeOf, type Response } from "./compare.js";
import { comparedEmulation, emulationArgs, observeRelease } from "./emulation.js";
import { play, requestsOf, type Send } from "./play.js";
import { type Recording, readRecording } from "./recording.js";
import { Report } from "./report.js";
import { playCached } from "./response-cache.js";
import { generateScenarios, type ScenarioOptions } from "./scenarios.js";
import { Servers } from "./servers.js";

export interface APIDifferentialOptions extends ScenarioOptions {
  /** Path of kube-apiserver. */
  readonly binary: string;
  /** Feature gates that both servers get. */
  readonly gates: Readonly<Record<string, boolean>>;
  /** Where kube-apiserver's responses are cached; "" for nowhere. */
  readonly cacheDirectory: string;
  /** Gets every pair of responses too. */
  readonly recording?: Recording;
  readonly onProgress: (kind: string) => void;
}

export async function runAPIDifferential(options: APIDifferentialOptions): Promise<Report> {
  const { binary, cacheDirectory } = options;
  const emulation = comparedEmulation(observeRelease(binary), options.gates);
  const args = emulationArgs(emulation);
  const scenarios = generateScenarios(options, emulation);
  const report = new Report(emulation.release);
  if (emulation.release !== kubernetesRelease) options.recording?.omit(readRecording(kubernetesRelease));
  const servers = new Servers();
  const stop = (): void => void servers.close().finally(() => process.exit(130));
  process.once("SIGINT", stop).once("SIGTERM", stop);
  try {
    const lenj = await servers.startLenj(...args);
    let upstream: Promise<Send> | undefined;
    const startUpstream = (): Promise<Send> => (upstream ??= servers.startUpstream(binary, args));
    for (const scenario of scenarios) {
      options.onProgress(scenario.kind);
      const [expected, actual] = await Promise.all([
        playCached(scenario, startUpstream, cacheDirectory, [binary, ...args]),
        play(scenario, lenj),
      ]);
      report.addScenario(scenario);
      for (const request of requestsOf(scenario)) {
        const [theirs, ours] = [expected.get(request.id) as Response, actual.get(request.id) as Response];
        const outcomes = [outcomeOf(request.url, theirs), outcomeOf(request.url, ours)] as const;
        report.add(scenario, request, ...outcomes);
        options.recording?.add(request, ...outcomes);
      }
    }
    return report;
  } finally {
    process.off("SIGINT", stop).off("SIGTERM", stop);
    await servers.close();
  }
}
