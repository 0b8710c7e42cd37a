import { NodeTable } from "../cache/node-table.js";
import { defaultPlugins } from "../plugins/index.js";
import { node, pod } from "../testing/cluster.js";
import { FilterCache } from "./filter-cache.js";
import { filterNodes } from "./filtering.js";
import { placePod } from "./node-snapshot.js";
import { choosePreemption, findPreemptions } from "./preemption.js";

it("gives equal pods the answers that a new look would give, also after nodes have changed", () => {
  const table = new NodeTable();
  const place = (name: string, on: string, cpu: string, priority = 0): void =>
    table.place(name, on, pod({ name, priority, requests: { cpu } }));
  for (const name of ["a", "b", "c"]) table.putNode(node(name).node);
  place("old-a", "a", "900m");
  place("old-b", "b", "800m", 5);
  place("old-c", "c", "700m", 3);
  const memory = new FilterCache();
  const answers = (priority: number, remembered?: FilterCache): unknown => {
    const snapshot = { nodes: table.nodes, namespaceLabels: () => undefined };
    const wanted = placePod(pod({ name: "new", priority, requests: { cpu: "500m" } }));
    const used = remembered === undefined ? {} : { cache: remembered };
    const { feasible, rejections } = filterNodes(wanted, snapshot, defaultPlugins, 0, used);
    const plans = findPreemptions(wanted, snapshot, rejections, defaultPlugins, [], { startOffset: 0, ...used });
    return { feasible: feasible.map(({ name }) => name), rejections: [...rejections], plans, best: choosePreemption(plans)?.node };
  };
  const agree = (priority: number, best: string | undefined): void => {
    for (let turn = 0; turn < 3; turn++) expect(answers(priority, memory)).toEqual(answers(priority));
    expect(answers(priority, memory)).toMatchObject({ best });
  };
  agree(10, "a");
  // What is important to one pod is not to another.
  agree(4, "a");
  table.remove("old-a");
  place("guard", "a", "900m", 20);
  agree(10, "c");
  table.remove("old-b");
  expect(answers(10, memory)).toMatchObject({ feasible: ["b"] });
});
