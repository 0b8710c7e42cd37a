import { compileJSONPath, JSONPathError } from "./json-path.js";

const object = {
  metadata: { labels: { "app.kubernetes.io/name": "web" } },
  spec: { replicas: 3, ports: [{ name: "http", port: 80 }, { name: "admin", port: 8080 }, { port: 9090 }] },
  status: {
    conditions: [
      { type: "Ready", status: "True" },
      { type: "Issuing", status: "False" },
    ],
  },
};

describe("compileJSONPath()", () => {
  it.each([
    [".spec.replicas", [3]],
    ["$.spec.replicas", [3]],
    [".spec.missing.deeper", []],
    [".metadata.labels.app\\.kubernetes\\.io/name", ["web"]],
    [".metadata.labels['app\\.kubernetes\\.io/name']", ["web"]],
    [".spec.ports[0].name", ["http"]],
    [".spec.ports[-1].port", [9090]],
    [".spec.ports[7].port", []],
    [".spec.ports[*].port", [80, 8080, 9090]],
    [".spec.ports[0:2].port", [80, 8080]],
    [".spec.ports[0,2].port", [80, 9090]],
    [".spec.ports[?(@.name)].port", [80, 8080]],
    [".spec.ports[?(@.port>80)].port", [8080, 9090]],
    ['.status.conditions[?(@.type=="Ready")].status', ["True"]],
    [".status.conditions[?(@.type == 'Issuing')].status", ["False"]],
    ['.status.conditions[?(@.type=="Gone")].status', []],
    [".spec.ports[1:9].port", []],
    [".spec.ports[0,7].port", []],
    [".spec.ports[].port", [80]],
    [".metadata.labels[*]", []],
    [".spec.replicas.", []],
    [".spec .replicas ", [3]],
    [".spec.replicas}/{.status", [3]],
    [".spec.ports[?(@.port!='80')].port", []],
    [".spec.ports[?(@.port>=80.5)].port", []],
    ["a b", []],
    ["..port", [80, 8080, 9090]],
  ])("%s", (path, expected) => {
    expect(compileJSONPath(path)(object)).toEqual(expected);
  });

  it("tells a caller that asks why a query failed", () => {
    expect(compileJSONPath(".spec.ports[3]", ({ message }) => [message])(object)).toEqual(["array index out of bounds: index 3, length 3"]);
  });

  it.each([".a[", ".a[x]", ".a[?(@.b==)]", '.a["b"]', ".a[-]", ".a..*", '.a[?(@.b=="c"'])("refuses %s", (path) => {
    expect(() => compileJSONPath(path)).toThrow(JSONPathError);
  });
});
