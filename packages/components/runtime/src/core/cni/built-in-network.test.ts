import { builtInListOf, describeSecondNetwork, findChained } from "./built-in-network.js";

const network = { name: "lenj", ranges: ["10.244.1.0/24"], dataDir: "/run/ipam" };
const list = builtInListOf(network);
const builtIn = { name: "lenj", path: "/net.d/10-lenj.conflist" };

it("finds the plugins that were appended, unless the built-in network itself was changed", () => {
  const [first = { type: "" }, ...rest] = list.plugins;
  const reordered = Object.fromEntries(Object.entries(first).reverse()) as typeof first;
  expect(findChained(list, network)).toEqual([]);
  expect(findChained({ ...list, plugins: [reordered, ...rest, { type: "mesh" }] }, network)).toEqual([{ type: "mesh" }]);
  expect(findChained({ ...list, plugins: [{ ...first, mtu: 1400 }, ...rest] }, network)).toBeUndefined();
});

it.each<[string, string, object, string[], string | undefined]>([
  ["alone", builtIn.path, list, [], undefined],
  ["before another", builtIn.path, list, ["/net.d/20-late.conf"], "PluginIgnored"],
  ["behind the lab's own directory", "/lab/a.conf", {}, [], undefined],
  ["with another, behind the lab's own directory", "/lab/a.conf", {}, ["/net.d/00-early.conf"], "PluginIgnored"],
  ["behind another", "/net.d/00-early.conf", { name: "early" }, ["/net.d/00-early.conf"], "PluginBesideBuiltIn"],
  ["as a delegate", "/net.d/00-early.conf", { delegates: [list] }, ["/net.d/00-early.conf"], undefined],
  ["named by its file", "/net.d/00-early.conf", { clusterNetwork: `/host${builtIn.path}` }, ["/net.d/00-early.conf"], undefined],
])("judges the built-in network %s", (_, path, content, others, reason) => {
  const chosen = { path, text: JSON.stringify(content, undefined, 1) };
  expect(describeSecondNetwork({ chosen, installed: [builtIn.path, ...others], builtIn })?.reason).toBe(reason);
});

it("leaves the choice among plugins to the user on a node without the built-in network", () => {
  const installed = ["/net.d/05-a.conf", "/net.d/10-b.conf"];
  expect(describeSecondNetwork({ chosen: { path: "/net.d/05-a.conf", text: "{}" }, installed, builtIn: undefined })).toBeUndefined();
});
