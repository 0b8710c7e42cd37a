import { parseBytes, parseCount, parseIPFamilies, parsePublished, parseSeconds, parseTimeMs } from "../arguments.js";
import { readSettings, type Setting } from "./settings-file.js";

const settings: Setting[] = [
  { name: "nodes", isSwitch: false, parse: parseCount },
  { name: "node-memory", isSwitch: false, parse: parseBytes },
  { name: "publish", isSwitch: false, list: "repeated", parse: (text, previous) => parsePublished(text, previous as []) },
  { name: "purge", isSwitch: true, parse: String },
];
const read = (text: string): unknown => Object.fromEntries(readSettings("lab.yaml", text, settings));

describe("a file of settings", () => {
  it("says what flags say", () =>
    expect(read("# mine\nnodes: 5\nnode-memory: 2Gi\npublish: ['8080:30080', '8443:shop/web:443']\npurge: true\n")).toEqual({
      nodes: 5,
      "node-memory": 2 ** 31,
      publish: [
        { port: 8080, target: { nodePort: 30_080 } },
        { port: 8443, target: { namespace: "shop", service: "web", port: 443 } },
      ],
      purge: true,
    }));

  it("reads quantities and durations as Kubernetes does, and keys whose entries are commented out", () => {
    const more: Setting[] = [
      ...settings,
      { name: "eviction-after", isSwitch: false, parse: parseSeconds },
      { name: "ip-families", isSwitch: false, list: "joined", parse: parseIPFamilies },
      { name: "clock-start", isSwitch: false, parse: parseTimeMs },
    ];
    const text =
      "node-memory: 1.5Gi\neviction-after: 1m30s\npublish:\n#  - 8080:web\nip-families: [ipv4, ipv6]\nclock-start: 2025-03-09 04:00:00Z\n";
    expect(Object.fromEntries(readSettings("lab.yaml", text, more))).toEqual({
      "node-memory": 1_610_612_736,
      "eviction-after": 90,
      "ip-families": ["ipv4", "ipv6"],
      "clock-start": Date.UTC(2025, 2, 9, 4),
    });
  });

  it("refuses a list where one value belongs", () =>
    expect(() => read("nodes: [1, 2, 3]")).toThrow("lab.yaml:1: nodes must be a single value, not a list"));

  it("recognizes a manifest", () => {
    expect(() => read("kind: Pod\napiVersion: v1\n")).toThrow("Kubernetes manifest (Pod)");
  });

  it("stops after twenty problems", () => {
    const text = Array.from({ length: 2_000 }, (_, n) => `key${n}: 1`).join("\n");
    expect(() => read(text)).toThrow(/^(.*\n){19}lab.yaml:20: key19 is not a known option$/);
  });

  it("may be empty", () => expect(read("")).toEqual({}));

  it("is refused with the line and the key of all that is wrong", () =>
    expect(() => read("nodes: 0\n\nnods: 3\npurge: maybe\nnode-memory: {}\n")).toThrow(
      [
        "lab.yaml:1: nodes must be a whole number of at least 1.",
        "lab.yaml:3: nods is not a known option: must be one of nodes, node-memory, publish, purge",
        "lab.yaml:4: purge must be true or false",
        "lab.yaml:5: node-memory must be a string or a number",
      ].join("\n"),
    ));
});
