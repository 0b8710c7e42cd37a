import { silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { type PluginInfo, PluginRegistry } from "./plugin-registry.js";

const signal = new AbortController().signal;
const plugin = (name: string, type = "CSIPlugin"): PluginInfo => ({ name, type, endpoint: "/csi.sock", supportedVersions: ["1.0.0"] });

it("takes each program once, again when it started again, tells it how it went, and forgets it with its socket", async () => {
  const present = new Map([
    ["a.sock", "1"],
    ["odd.sock", "1"],
  ]);
  const plugins: Record<string, PluginInfo> = { "a.sock": plugin("a"), "odd.sock": plugin("odd", "Strange") };
  const story: string[] = [];
  let isBroken = true;
  const registry = new PluginRegistry({
    clock: new ManualClock(),
    logger: silentLogger,
    sockets: {
      list: async () => present,
      connect: (socket) => ({
        getInfo: () => (socket === "mute.sock" ? new Promise(() => {}) : Promise.resolve(plugins[socket] as PluginInfo)),
        notify: async (error) => void story.push(`${socket} ${error ?? "taken"}`),
        close: () => {},
      }),
      watch: () => () => undefined,
    },
    kinds: {
      CSIPlugin: {
        register: async () => {
          if (isBroken) throw new Error("plugin registration failed with err: no");
        },
        deregister: async (name) => void story.push(`forgot ${name}`),
      },
    },
  });
  const look = async (): Promise<string[]> => {
    await registry.look(signal);
    return story.splice(0).sort();
  };
  const strange = "odd.sock RegisterPlugin error -- no handler registered for plugin type: Strange at socket odd.sock";
  expect(await look()).toEqual(["a.sock RegisterPlugin error -- plugin registration failed with err: no", strange]);
  isBroken = false;
  present.delete("odd.sock");
  expect([await look(), await look()]).toEqual([["a.sock taken"], []]);
  present.set("a.sock", "2");
  expect(await look()).toEqual(["a.sock taken"]);
  present.clear();
  expect(await look()).toEqual(["forgot a"]);
  // A plugin that does not respond delays no other.
  present.set("mute.sock", "1");
  void registry.look(signal);
  await look();
  present.set("a.sock", "3");
  expect(await look()).toEqual(["a.sock taken"]);
});
