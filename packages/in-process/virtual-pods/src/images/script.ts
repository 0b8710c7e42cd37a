// Runs a user's JavaScript as a process. README.md documents its globals.
//
// S1. An error in the script or in one of its callbacks ends the process with code 1.
// S2. Like Node.js, the process lives while it has a server, a timer or a request. After its end, none of its callbacks runs.
// S3. Its time and random numbers come from the simulation.
import type { Clock, Timer } from "@lenj/base";
import { childController } from "@lenj/shell/cancellation";
import { resolvePath } from "@lenj/shell/files";
import type { Process } from "@lenj/shell/process";
import { ContainerClock } from "../containers/container-clock.js";
import { writeFile } from "../containers/mounts.js";
import { type FetchOptions, fetchHTTP, headersOf } from "../network/http.js";
import { type Handler, type HTTPResponse, textResponse } from "../network/messages.js";
import { mebibyte, type System } from "./image.js";
import { describeError, formatValue, type Guards, type Script } from "./script-compiler.js";

/** More loop iterations at one instant end the process, because virtual time would stand still. */
const iterationsMax = 1_000_000;
/** More pending timers and requests end the process. */
const handlesMax = 10_000;
/** It bounds the request rate of a loop. */
const fetchCPUMs = 4;

type Callback = (argument?: unknown) => unknown;

export const runScript = (script: Script, system: System, caller: Process): Promise<number> =>
  new Promise((resolve) => new ScriptProcess(system, caller, resolve).start(script));

class ScriptProcess {
  readonly #life: AbortController;
  readonly #clock: ContainerClock;
  /** S2. */
  readonly #handles = new Set<unknown>();
  readonly #servers: (() => Promise<unknown>)[] = [];
  #onTerminate: Callback = () => {};
  #releaseMemory = (): void => {};
  #instant = { atMs: 0, iterations: 0 };

  constructor(
    readonly system: System,
    readonly caller: Process,
    readonly onExit: (code: number) => void,
  ) {
    this.#life = childController(caller.signal);
    this.#clock = new ContainerClock(caller.clock);
    this.#life.signal.addEventListener("abort", () => this.#exit(0));
  }

  start(script: Script): void {
    this.caller.onTerminate?.(
      () =>
        void this.#call(async () => {
          await this.#onTerminate();
          await Promise.all(this.#servers.map((close) => close()));
          this.#exit(0);
        }),
    );
    const watch = (result: unknown): void => void Promise.resolve(result).catch((error: unknown) => this.#crash(error));
    const guards: Guards = {
      onIteration: () => this.#countIteration(),
      set result(result: unknown) {
        watch(result);
      },
    };
    void this.#track(this.#call(() => script(this.#globals(), guards)));
  }

  #globals(): object {
    const { args, env, files, cwd, stdout, stderr } = this.caller;
    const printTo =
      (write: (text: string) => void) =>
      (...values: unknown[]): void => {
        if (!this.#life.signal.aborted) write(`${values.map(formatValue).join(" ")}\n`);
      };
    const [log, error] = [printTo(stdout), printTo(stderr)];
    const exit = (code = 0): never => {
      this.#exit(code & 255);
      throw new Error("The process has exited");
    };
    const clear = (timer?: Timer): void => timer?.cancel();
    return {
      args,
      env: { ...env },
      log,
      exit,
      listen: (port: unknown, handler: Callback) => this.#listen(Number(port), handler),
      fetch: (url: unknown, options?: FetchOptions) => this.#track(this.#fetch(String(url), options)),
      sleep: (ms: unknown) => new Promise((resolve) => this.#setTimer(resolve, ms, false)),
      files: {
        read: (path: string) => files.read(resolvePath(cwd, path)),
        write: (path: string, value: unknown) => writeFile(files, resolvePath(cwd, path), formatValue(value)),
        exists: (path: string) => files.typeOf(resolvePath(cwd, path)) !== undefined,
        list: (path = ".") => files.list(resolvePath(cwd, path)),
        remove: (path: string) => files.remove(resolvePath(cwd, path)),
      },
      onTerminate: (handler: Callback) => {
        this.#onTerminate = handler;
      },
      useCPU: (ms: unknown) => this.#track(this.system.useCPU(Math.max(amount(ms), 1))),
      useMemory: (mebibytes: unknown) => {
        this.#releaseMemory();
        this.#releaseMemory = this.system.hold({ memoryBytes: Math.round(amount(mebibytes) * mebibyte) });
      },
      console: { log, info: log, debug: log, warn: error, error },
      process: { env: { ...env }, exit },
      setTimeout: (callback: Callback, ms = 0) => this.#setTimer(callback, ms, false),
      setInterval: (callback: Callback, ms = 0) => this.#setTimer(callback, ms, true),
      clearTimeout: clear,
      clearInterval: clear,
      Date: dateOf(this.#clock),
      Math: Object.assign(Object.create(Math), { random: () => this.system.random.next() }),
      performance: { now: () => this.#clock.monotonicMs() },
      require: () => {
        throw new Error("Simulated containers have no Node.js modules");
      },
    };
  }

  #listen(port: number, handler: Callback): void {
    if (typeof handler !== "function") throw new TypeError("listen(port, handler) needs a function");
    const handle: Handler = (request) => {
      const { pathname: path, searchParams } = new URL(`http://pod${request.url}`);
      return this.#call(async () => responseOf(await handler({ ...request, path, query: Object.fromEntries(searchParams) })));
    };
    this.#servers.push(this.system.listen(port, handle, this.#life.signal));
    this.#retain(handle);
  }

  async #fetch(url: string, { method, headers, body, timeoutMs }: FetchOptions = {}): Promise<unknown> {
    const { namespace, files } = this.system;
    const options = { method: method?.toUpperCase(), headers, body: formatValue(body ?? ""), timeoutMs: amount(timeoutMs ?? 0) };
    await this.system.useCPU(fetchCPUMs);
    const response = await fetchHTTP({ namespace, files, clock: this.#clock }, url, options);
    return { ...response, ok: response.status < 300, text: async () => response.body, json: async () => JSON.parse(response.body) };
  }

  #setTimer(callback: Callback, ms: unknown, repeats: boolean): Timer {
    const delayMs = ms === Infinity ? ms : Math.max(amount(ms), 1);
    const fire = (): void => {
      if (repeats) timer = this.#clock.after(delayMs, fire);
      else this.#release(fire);
      void this.#call(callback);
    };
    let timer = this.#clock.after(delayMs, fire);
    this.#retain(fire);
    return {
      cancel: () => {
        timer.cancel();
        this.#release(fire);
      },
    };
  }

  /** S1. Never settles after an error. */
  async #call<T>(callback: () => T | Promise<T>): Promise<T> {
    try {
      this.#life.signal.throwIfAborted();
      return await callback();
    } catch (error) {
      this.#crash(error);
      return await new Promise(() => {});
    }
  }

  #track<T>(work: Promise<T>): Promise<T> {
    const release = (): void => this.#release(work);
    this.#retain(work);
    work.then(release, release);
    return work;
  }

  #retain(handle: unknown): void {
    if (this.#handles.add(handle).size > handlesMax)
      this.#crash(new Error(`Over ${handlesMax} timers and requests are pending. Is "await" missing?`));
  }

  #release(handle: unknown): void {
    this.#handles.delete(handle);
    if (this.#handles.size === 0) this.#clock.after(1, () => this.#handles.size === 0 && this.#exit(0));
  }

  #countIteration(): true {
    const atMs = this.#clock.monotonicMs();
    if (atMs !== this.#instant.atMs) this.#instant = { atMs, iterations: 0 };
    if (++this.#instant.iterations > iterationsMax)
      this.#crash(new Error(`Loops ran ${iterationsMax} times without waiting. Add "await sleep(ms)" or "await useCPU(ms)".`));
    this.#life.signal.throwIfAborted();
    return true;
  }

  #crash(error: unknown): void {
    if (!this.#life.signal.aborted) this.caller.stderr(describeError(error));
    this.#exit(1);
  }

  #exit(code: number): void {
    this.onExit(code);
    this.#clock.stop();
    this.#releaseMemory();
    this.#life.abort();
  }
}

function amount(value: unknown): number {
  if (!(Number(value) >= 0 && Number(value) <= 2 ** 31))
    throw new TypeError(`Expected a number from 0 to 2^31, but got ${formatValue(value)}`);
  return Number(value);
}

function responseOf(result: unknown): HTTPResponse {
  if (typeof result !== "object" || result === null) return textResponse(200, String(result ?? ""));
  const { status, headers = {}, body } = result as Partial<HTTPResponse>;
  if (typeof status !== "number") return textResponse(200, JSON.stringify(result), "application/json");
  const type = typeof body === "object" ? "application/json" : "text/plain";
  return { status, headers: { "content-type": type, ...headersOf(Object.entries(headers)) }, body: formatValue(body ?? "") };
}

/** S3. */
function dateOf(clock: Clock): DateConstructor {
  const now = (): number => Math.floor(clock.wallMs());
  return new Proxy(Date, {
    construct: (target, values) => Reflect.construct(target, values.length === 0 ? [now()] : values),
    apply: () => new Date(now()).toUTCString(),
    get: (target, name) => (name === "now" ? now : Reflect.get(target, name)),
  });
}
