import type { corev1 } from "@lenj/proto/k8s";
import { chooseFamilies } from "./ip-families.js";

it("gives a Service that prefers dual-stack the cluster's new family only when its type or policy changes", () => {
  const before: corev1.ServiceSpec = {
    type: "ClusterIP",
    ipFamilyPolicy: "PreferDualStack",
    clusterIPs: ["10.0.0.1"],
    ipFamilies: ["IPv4"],
  };
  const specs: corev1.ServiceSpec[] = [{ ...before }, { ...before, type: "NodePort" }];
  for (const spec of specs) chooseFamilies(spec, before, ["IPv4", "IPv6"], () => []);
  expect(specs.map(({ ipFamilies }) => ipFamilies)).toEqual([["IPv4"], ["IPv4", "IPv6"]]);
});
