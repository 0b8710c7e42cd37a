import type { KubeObject } from "../auth/ports.js";
import { testWrite, type WriteFacts } from "../testing/admission-write.js";
import { MemoryReader } from "../testing/memory-reader.js";
import { parseAdmissionConfiguration } from "./configuration.js";
import { podSecurity } from "./pod-security/plugin.js";

const configured = (configuration: string): ReturnType<typeof parseAdmissionConfiguration> =>
  parseAdmissionConfiguration(
    "{ apiVersion: apiserver.config.k8s.io/v1, kind: AdmissionConfiguration, plugins: [{ name: PodSecurity, path: pods.yaml }] }",
    (path) =>
      path === "pods.yaml"
        ? `{ apiVersion: pod-security.admission.config.k8s.io/v1, kind: PodSecurityConfiguration, ${configuration} }`
        : "",
  );

describe("parseAdmissionConfiguration()", () => {
  it("gives pods of all namespaces a standard, and leaves some alone", async () => {
    const { podSecurity: rules } = configured(
      "defaults: { enforce: baseline, enforce-version: v1.30 }, exemptions: { usernames: [root], namespaces: [kube-system], runtimeClasses: [safe] }",
    );
    const reader = new MemoryReader();
    const open = { "pod-security.kubernetes.io/enforce": "privileged" };
    const namespaces = [{ name: "ns" }, { name: "kube-system" }, { name: "open", labels: open }];
    reader.put({ group: "", resource: "namespaces" }, ...namespaces.map((metadata) => ({ metadata }) as KubeObject));
    const plugin = podSecurity({
      reader,
      enabled: [],
      disabled: [],
      tolerationSeconds: { notReady: 0, unreachable: 0 },
      ...(rules && { podSecurity: rules }),
    });
    const make = async (facts: Partial<WriteFacts>, spec: object = {}): Promise<string> => {
      const object = { metadata: { name: "p" }, spec: { hostPID: true, containers: [], ...spec } };
      const write = testWrite({ of: "/pods", namespace: "ns", object, ...facts });
      await plugin.validate?.(write);
      return write.auditAnnotations["pod-security.kubernetes.io/exempt"] ?? "";
    };
    await expect(make({})).rejects.toThrow('violates PodSecurity "baseline:v1.30": host namespaces (hostPID=true)');
    expect([await make({ namespace: "open" }), await make({ namespace: "kube-system" })]).toEqual(["", "namespace"]);
    expect([await make({ user: { username: "root", groups: [] } }), await make({}, { runtimeClassName: "safe" })]).toEqual([
      "user",
      "runtimeClass",
    ]);
  });

  it.each([
    ['defaults.enforce: Invalid value: "strict": must be one of privileged, baseline, restricted', "defaults: { enforce: strict }"],
    ['exemptions.namespaces[1]: Duplicate value: "a"', "exemptions: { namespaces: [a, a] }"],
    ['strict decoding error: unknown field "default"', "default: { enforce: baseline }"],
  ])("says %s", (message, configuration) => {
    expect(() => configured(configuration)).toThrow(new Error(message));
  });

  it("knows which plugins can be configured", () => {
    const text = "{ kind: AdmissionConfiguration, plugins: [{ name: LimitRanger }] }";
    expect(() => parseAdmissionConfiguration(text, () => "")).toThrow('admission plugin "LimitRanger" takes no configuration');
  });
});
