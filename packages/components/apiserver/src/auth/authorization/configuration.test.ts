import type { AuthorizerAttributes } from "../ports.js";
import { parseAuthorizationConfiguration } from "./configuration.js";
import { compileMatchCondition, matches } from "./match-conditions.js";

const webhook = {
  timeout: "3s",
  subjectAccessReviewVersion: "v1",
  matchConditionSubjectAccessReviewVersion: "v1",
  failurePolicy: "Deny",
  connectionInfo: { type: "KubeConfigFile", kubeConfigFile: "/hook.yaml" },
  matchConditions: [{ expression: "request.user != 'root'" }],
};
const read = (...authorizers: object[]): ReturnType<typeof parseAuthorizationConfiguration> =>
  parseAuthorizationConfiguration(
    JSON.stringify({ apiVersion: "apiserver.config.k8s.io/v1", kind: "AuthorizationConfiguration", authorizers }),
  );

describe("parseAuthorizationConfiguration()", () => {
  it("reads authorizers in their order, several webhooks among them", () => {
    const entries = read(
      { type: "Webhook", name: "first", webhook },
      { type: "Node", name: "node" },
      { type: "Webhook", name: "second", webhook: { ...webhook, failurePolicy: "NoOpinion", cacheUnauthorizedRequests: false } },
    );
    expect(entries).toMatchObject([
      { type: "Webhook", webhook: { timeoutMs: 3_000, allowedMs: 300_000, refusedMs: 30_000, isStrict: true, conditions: [{}] } },
      { type: "Node" },
      { type: "Webhook", webhook: { refusedMs: 0, isStrict: false } },
    ]);
  });

  it.each<[string, object[]]>([
    ["authorizers: Required value: at least one authorization mode must be defined", []],
    [
      'authorizers[0].type: Unsupported value: "ABAC": supported values: "AlwaysAllow", "AlwaysDeny", "Node", "RBAC", "Webhook"',
      [{ type: "ABAC", name: "a" }],
    ],
    [
      '[authorizers[1].type: Duplicate value: "RBAC", authorizers[1].name: Duplicate value: "a"]',
      [
        { type: "RBAC", name: "a" },
        { type: "RBAC", name: "a" },
      ],
    ],
    ["authorizers[0].webhook: Required value: required when type=Webhook", [{ type: "Webhook", name: "a" }]],
    [
      'strict decoding error: unknown field "authorizers[0].webhook.failurepolicy"',
      [{ type: "Webhook", name: "a", webhook: { ...webhook, failurepolicy: "Deny" } }],
    ],
    [
      'authorizers[0].timeout: Invalid value: "1m": must be > 0s and <= 30s',
      [{ type: "Webhook", name: "a", webhook: { ...webhook, timeout: "1m" } }],
    ],
    ["authorizers[0].failurePolicy: Required value", [{ type: "Webhook", name: "a", webhook: { ...webhook, failurePolicy: undefined } }]],
    [
      'authorizers[0].matchConditions[0].expression: Invalid value: "request.user": must evaluate to bool but got string',
      [{ type: "Webhook", name: "a", webhook: { ...webhook, matchConditions: [{ expression: "request.user" }] } }],
    ],
  ])("says %s", (message, authorizers) => {
    expect(() => read(...authorizers)).toThrow(new Error(message));
  });
});

describe("matches()", () => {
  const attributes: AuthorizerAttributes = {
    user: { username: "ann", groups: ["dev"] },
    verb: "list",
    isResourceRequest: true,
    apiGroup: "",
    apiVersion: "v1",
    resource: "pods",
    subresource: "",
    namespace: "kube-system",
    name: "",
    path: "",
    fieldSelector: "spec.nodeName=n",
  };
  it.each<[string, unknown]>([
    ["has(request.resourceAttributes) && request.resourceAttributes.namespace == 'kube-system'", true],
    ["has(request.nonResourceAttributes)", false],
    ["'dev' in request.groups && request.uid == ''", true],
    ["request.resourceAttributes.fieldSelector.requirements.exists(r, r.key == 'spec.nodeName' && r.values == ['n'])", true],
    [
      "request.nonResourceAttributes.path == '/'",
      { problems: [expect.stringMatching(/^cel evaluation error: expression '.*' resulted in error: no such key/)] },
    ],
  ])("finds that %s is %j", (expression, expected) => {
    expect(matches([compileMatchCondition(expression)], attributes)).toEqual(expected);
  });

  it("is no as soon as one condition is, whatever is wrong with the others", () => {
    const conditions = ["request.nonResourceAttributes.path == '/'", "false"].map(compileMatchCondition);
    expect(matches(conditions, attributes)).toBe(false);
  });
});
