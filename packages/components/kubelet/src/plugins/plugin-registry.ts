// Registers the plugins that create a socket in the kubelet's plugins_registry directory.
//
// Owns:  which sockets were taken, and the tries with those that were not.
// R1. A recreated socket means that the plugin has restarted, so it is registered again.
// R2. Each plugin is notified of the result. A registrar exits on failure and is restarted.
// R3. Sockets are handled side by side, so that a plugin that does not respond delays no other.
// Source: pkg/kubelet/pluginmanager.
import { type Clock, KeyedLock, type Logger, Notifier, type TaskGroup, type Timer } from "@lenj/base";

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
  /** No socket names this endpoint any more. The plugin may have others. */
  onEndpointGone?(plugin: PluginInfo): void;
  /** The plugin's last socket is gone. */
  deregister?(name: string, signal: AbortSignal): Promise<void>;
}

/** One connection to a plugin's registration socket. */
export interface Registrar {
  getInfo(signal: AbortSignal): Promise<PluginInfo>;
  /** `error` undefined: the plugin is registered. */
  notify(error: string | undefined, signal: AbortSignal): Promise<void>;
  close(): void;
}

export interface PluginSockets {
  /** Maps each path to an identity that differs when the file is recreated. */
  list(): Promise<ReadonlyMap<string, string>>;
  connect(socket: string): Registrar;
  /** Calls `onChange` whenever something in the directory may have changed. The result ends it. */
  watch(onChange: () => void): () => void;
}

const retryMs = 1_000;
/** Rescan interval, for changes that the file watch missed. */
const rescanMs = 10_000;

export class PluginRegistry {
  readonly #taken = new Map<string, { readonly identity: string; readonly plugin: PluginInfo }>();
  readonly #busy = new Set<string>();
  /** By the plugin's type and name. */
  readonly #lock = new KeyedLock();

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
      let retry: Timer | undefined;
      const look = async (): Promise<void> => {
        if ((await this.look(signal)) || signal.aborted) return;
        retry ??= this.options.clock.after(retryMs, () => {
          retry = undefined;
          news.notify();
        });
      };
      try {
        while (!signal.aborted) {
          tasks.run("plugin registration", look);
          await news.wait(this.options.clock, rescanMs, signal);
        }
      } finally {
        retry?.cancel();
        unwatch();
      }
    });
  }

  /** Resolves with whether nothing is left to try again. */
  async look(signal: AbortSignal): Promise<boolean> {
    const present = await this.options.sockets.list();
    const settle = async (socket: string): Promise<boolean> => {
      const identity = present.get(socket);
      if (this.#busy.has(socket)) return false;
      if (this.#taken.get(socket)?.identity === identity) return true;
      this.#busy.add(socket);
      try {
        await (identity === undefined ? this.#deregister(socket, signal) : this.#register(socket, identity, signal));
        return true;
      } catch (error) {
        this.options.logger.debug("Plugin could not be registered, will retry", { socket, error: (error as Error).message });
        return false;
      } finally {
        this.#busy.delete(socket);
      }
    };
    const sockets = new Set([...this.#taken.keys(), ...this.#busy, ...present.keys()]);
    return (await Promise.all([...sockets].map(settle))).every(Boolean);
  }

  async #deregister(socket: string, signal: AbortSignal): Promise<void> {
    const { kinds, logger } = this.options;
    const plugin = this.#taken.get(socket)?.plugin;
    if (plugin === undefined) return;
    const { type, name, endpoint } = plugin;
    await this.#lock.run(`${type}/${name}`, async () => {
      this.#taken.delete(socket);
      const others = [...this.#taken.values()].filter((other) => other.plugin.name === name && other.plugin.type === type);
      if (!others.some((other) => other.plugin.endpoint === endpoint)) kinds[type]?.onEndpointGone?.(plugin);
      if (others.length > 0) return;
      logger.info("Plugin is gone", { type, plugin: name });
      await kinds[type]
        ?.deregister?.(name, signal)
        .catch((error: unknown) => logger.warn("Failed to deregister a plugin", { plugin: name, error: (error as Error).message }));
    });
  }

  async #register(socket: string, identity: string, signal: AbortSignal): Promise<void> {
    const { sockets, kinds, logger } = this.options;
    const registrar = sockets.connect(socket);
    try {
      const plugin = await registrar.getInfo(signal);
      const { type, name } = plugin;
      await this.#lock.run(`${type}/${name}`, async () => {
        try {
          const kind = kinds[type];
          if (kind === undefined) throw new Error(`no handler registered for plugin type: ${type} at socket ${socket}`);
          await kind.register(plugin, signal);
        } catch (error) {
          const words = `RegisterPlugin error -- ${(error as Error).message}`;
          if (!signal.aborted) await registrar.notify(words, signal).catch(() => undefined);
          throw new Error(words, { cause: error });
        }
        // Until the plugin knows, it is registered again at each look, and deregistered with its socket.
        this.#taken.set(socket, { identity: "", plugin });
      });
      await registrar.notify(undefined, signal);
      this.#taken.set(socket, { identity, plugin });
      logger.info("Plugin registered", { type, plugin: name });
    } finally {
      registrar.close();
    }
  }
}
