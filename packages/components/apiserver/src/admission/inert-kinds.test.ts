import { testWrite } from "../testing/admission-write.js";
import { warnOfInertKinds } from "./inert-kinds.js";

const warningsFor = async (of: string, spec: object = {}, username = "alice"): Promise<string[]> => {
  const write = testWrite({ of, object: { metadata: { name: "a" }, spec } as never, user: { username, groups: [] } });
  await warnOfInertKinds().validate?.(write);
  return write.warnings;
};

it("says that nothing will happen with what nobody acts on", async () => {
  expect(await warningsFor("networking.k8s.io/ingresses")).toEqual([
    "no controller acts on this Ingress: it names no IngressClass, and none is the default",
  ]);
  expect(await warningsFor("networking.k8s.io/ingresses", { ingressClassName: "lenj" })).toEqual([]);
  expect(await warningsFor("apps/deployments")).toEqual([]);
});

it("says nothing to components", async () => {
  expect(await warningsFor("networking.k8s.io/ingresses", {}, "system:serviceaccount:kube-system:some-controller")).toEqual([]);
});
