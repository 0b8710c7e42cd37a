import { createHmac } from "node:crypto";
import type { corev1 } from "@lenj/proto/k8s";
import { planSignatures } from "./controller.js";

const nowMs = Date.UTC(2026, 0, 1);
const encode = (value: string): string => Buffer.from(value).toString("base64");
const token = (id: string, more: Record<string, string> = {}): corev1.Secret => ({
  metadata: { namespace: "kube-system", name: `bootstrap-token-${id}` },
  data: Object.fromEntries(
    Object.entries({ "token-id": id, "token-secret": "0123456789abcdef", "usage-bootstrap-signing": "true", ...more }).map(
      ([key, value]) => [key, encode(value)],
    ),
  ),
});
const info = (data: Record<string, string>): corev1.ConfigMap => ({ metadata: { namespace: "kube-public", name: "cluster-info" }, data });

it("signs the cluster's description by each token that may, and takes back what others signed", () => {
  const secrets = [
    token("abcdef"),
    token("too-long"),
    token("expire", { expiration: "2025-12-31T00:00:00Z" }),
    token("silent", { "usage-bootstrap-signing": "false" }),
  ];
  const plan = planSignatures({ object: info({ kubeconfig: "text", other: "1", "jws-kubeconfig-gone": "x" }), secrets, nowMs });
  const object = plan.actions?.[0]?.object as corev1.ConfigMap;
  expect(Object.keys(object.data ?? {}).sort()).toEqual(["jws-kubeconfig-abcdef", "kubeconfig", "other"]);
  const [header = "", payload, signature] = (object.data?.["jws-kubeconfig-abcdef"] ?? "").split(".");
  expect([Buffer.from(header, "base64url").toString(), payload]).toEqual(['{"alg":"HS256","kid":"abcdef"}', ""]);
  const content = Buffer.from("text").toString("base64url");
  expect(signature).toBe(createHmac("sha256", "0123456789abcdef").update(`${header}.${content}`).digest("base64url"));
  expect(planSignatures({ object, secrets, nowMs })).toEqual({});
});
