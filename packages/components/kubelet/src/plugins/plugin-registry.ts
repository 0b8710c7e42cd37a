// Registers the plugins that create a socket in the kubelet's plugins_registry directory.
//
// Owns:  which sockets were taken, and the tries with those that were not.
// R1. A recreated socket means that the plugin has restarted, so it is registered again.
// R2. Each plugin is notified of the result. A registrar exits on failure and is restarted.
// Source: pkg/kubelet/pluginmanager.
import { type Clock, type Logger, Notifier, type TaskGroup } from "@lenj/base";

export interface PluginInfo {
  readonly type: string;
  readonly name: string;
  /** Socket of the plugin itself. */
  readonly endpoint: string;
  readonly supportedVersions: readonly string[];
}

export interface PluginKind {
  /** Rejects with the error to send to the plugin. */
  register(plugin: PluginInfo, signal: AbortSignal): Promise<void>;
  /** Its socket is gone. */
  deregister(name: string, signal: AbortSignal): Promise<void>;
}

export interface PluginSockets {
  /** Maps each path to an identity that differs when the file is recreated. */
  list(): Promise<ReadonlyMap<string, string>>;
  getInfo(socket: string, signal: AbortSignal): Promise<PluginInfo>;
  /** `error` undefined: it was taken. */
  notify(socket: string, error: string | undefined, signal: AbortSignal): Promise<void>;
  /** Calls `onChange` whenever something in the directory may have changed. The result ends it. */
  watch(onChange: () => void): () => void;
}

const retryMs = 1_000;
/** Rescan interval, for changes that the file watch missed. */
const rescanMs = 10_000;

export class PluginRegistry {
  readonly #taken = new Map<string, { readonly identity: string; readonly plugin: PluginInfo }>();

  constructor(
    readonly options: {
      readonly sockets: PluginSockets;
      /** By the type that plugins call themselves: "CSIPlugin". */
      readonly kinds: Readonly<Record<string, PluginKind>>;
      readonly clock: Clock;
      readonly logger: Logger;
    },
  ) {}

  start(tasks: TaskGroup): void {
    tasks.run("plugins", async (signal) => {
      const news = new Notifier();
      const unwatch = this.options.sockets.watch(() => news.notify());
      try {
        while (!signal.aborted) {
          const isSettled = await this.look(signal);
          await news.wait(this.options.clock, isSettled ? rescanMs : retryMs, signal);
        }
      } finally {
        unwatch();
      }
    });
  }

  /** Resolves with whether nothing is left to try again. */
  async look(signal: AbortSignal): Promise<boolean> {
    const { sockets, kinds, logger } = this.options;
    const present = await sockets.list();
    for (const [socket, { plugin }] of this.#taken) {
      if (present.has(socket)) continue;
      this.#taken.delete(socket);
      // Another socket may be the same plugin's by now.
      if ([...this.#taken.values()].some((other) => other.plugin.name === plugin.name && other.plugin.type === plugin.type)) continue;
      logger.info("Plugin is gone", { type: plugin.type, plugin: plugin.name });
      await kinds[plugin.type]
        ?.deregister(plugin.name, signal)
        .catch((error: unknown) => logger.warn("Failed to deregister a plugin", { plugin: plugin.name, error: (error as Error).message }));
    }
    let isSettled = true;
    for (const [socket, identity] of present) {
      if (this.#taken.get(socket)?.identity === identity) continue;
      try {
        const plugin = await this.#register(socket, signal);
        this.#taken.set(socket, { identity, plugin });
        logger.info("Plugin registered", { type: plugin.type, plugin: plugin.name });
      } catch (error) {
        if (signal.aborted) return true;
        isSettled = false;
        logger.debug("Plugin could not be registered, will retry", { socket, error: (error as Error).message });
      }
    }
    return isSettled;
  }

  async #register(socket: string, signal: AbortSignal): Promise<PluginInfo> {
    const { sockets, kinds } = this.options;
    const plugin = await sockets.getInfo(socket, signal);
    const kind = kinds[plugin.type];
    try {
      if (kind === undefined) throw new Error(`no handler registered for plugin type: ${plugin.type} at socket ${socket}`);
      await kind.register(plugin, signal);
    } catch (error) {
      const words = `RegisterPlugin error -- ${(error as Error).message}`;
      if (!signal.aborted) await sockets.notify(socket, words, signal).catch(() => undefined);
      throw new Error(words, { cause: error });
    }
    await sockets.notify(socket, undefined, signal);
    return plugin;
  }
}
