import { builtinResources } from "@lenj/api";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { startTestAssembly, type TestAssembly } from "../../testing/test-assembly.js";
import { TestFront } from "../../testing/test-front.js";

let test: TestAssembly;
let front: TestFront;

beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources, plugins: "those of a server" });
  front = new TestFront(test);
  await post("/api/v1/namespaces", { metadata: { name: "default", labels: { tier: "prod" } } });
});
afterEach(() => test.close());

async function post(
  path: string,
  body: object,
): Promise<{ code?: number; message?: string; metadata?: object; headers: Readonly<Record<string, string>> }> {
  const { document, headers } = await front.request("POST", path, { body });
  await test.caughtUp();
  return { ...(document as object), headers };
}

const rules = (resource: string, group = ""): admissionregistrationv1.MatchResources => ({
  resourceRules: [{ apiGroups: [group], apiVersions: ["v1"], resources: [resource], operations: ["CREATE"] }],
});

async function policy(
  spec: Partial<admissionregistrationv1.ValidatingAdmissionPolicySpec>,
  binding: Partial<admissionregistrationv1.ValidatingAdmissionPolicyBindingSpec> = {},
): Promise<void> {
  const base = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic";
  expect(await post(`${base}ies`, { metadata: { name: "p" }, spec: { matchConstraints: rules("configmaps"), ...spec } })).toHaveProperty(
    "metadata.uid",
  );
  expect(
    await post(`${base}ybindings`, { metadata: { name: "b" }, spec: { policyName: "p", validationActions: ["Deny"], ...binding } }),
  ).toHaveProperty("metadata.uid");
}

const create = (name: string, data: Record<string, string> = {}): ReturnType<typeof post> =>
  post("/api/v1/namespaces/default/configmaps", { metadata: { name }, data });

describe("ValidatingAdmissionPolicies", () => {
  it.each([
    [{ expression: "object.immutable" }, "must evaluate to bool but got dyn"],
    [{ expression: "true", messageExpression: "object.data.a" }, "must evaluate to string but got dyn"],
    [{ expression: "true", messageExpression: "authorizer.path('/').check('get').reason()" }, "undeclared reference to 'authorizer'"],
    [{ expression: "namespaceObject.metadata.owner == ''" }, "undefined field 'owner'"],
    [{ expression: "Object{} == null" }, "undeclared reference to 'Object'"],
  ])("may not have %j", async (validation, why) => {
    const body = { metadata: { name: "p" }, spec: { matchConstraints: rules("configmaps"), validations: [validation] } };
    expect((await post("/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies", body)).message).toContain(why);
  });

  it("can ask the authorizer about the resource of the request", async () => {
    await policy({ validations: [{ expression: "!authorizer.requestResource.check('delete').allowed()", message: "may delete" }] });
    expect((await create("a")).message).toContain("may delete");
  });

  it("limit the cost of each expression, not only that of all", async () => {
    const check = "authorizer.path('/').check('get').allowed()";
    await policy({ validations: [{ expression: `[${check}, ${check}, ${check}].size() == 3` }] });
    expect((await create("a")).message).toContain("operation cancelled: actual cost limit exceeded");
  });

  it("refuse in the words of their message", async () => {
    await policy({
      variables: [
        { name: "size", expression: "size(object.data)" },
        { name: "isBig", expression: "variables.size > 1" },
      ],
      validations: [
        {
          expression: "!variables.isBig",
          messageExpression: "'has ' + string(variables.size) + ' entries in ' + namespaceObject.metadata.labels.tier",
        },
      ],
    });
    expect(await create("a", { a: "1" })).not.toHaveProperty("code");
    expect(await create("b", { a: "1", b: "2" })).toMatchObject({
      code: 422,
      reason: "Invalid",
      message: `configmaps "b" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: has 2 entries in prod`,
    });
  });

  it("read the parameters that their binding names", async () => {
    await create("limits", { max: "1" });
    const paramRef = { name: "limits", parameterNotFoundAction: "Deny" } as const;
    await policy(
      {
        paramKind: { apiVersion: "v1", kind: "ConfigMap" },
        validations: [
          { expression: "size(object.data) <= int(params.data.max)", reason: "Forbidden" },
          { expression: "!has(params.metadata.managedFields)" },
        ],
      },
      { paramRef },
    );
    expect(await create("a", { a: "1" })).not.toHaveProperty("code");
    expect(await create("b", { a: "1", b: "2" })).toMatchObject({
      code: 403,
      message: expect.stringContaining("failed expression: size(object.data) <= int(params.data.max)"),
    });
    await front.request("DELETE", "/api/v1/namespaces/default/configmaps/limits");
    await test.caughtUp();
    expect(await create("c")).toMatchObject({
      message: expect.stringContaining("failed to configure binding: no params found for policy binding with `Deny`"),
    });
  });

  it("only warn where the binding says so", async () => {
    await policy({ validations: [{ expression: "false", message: "not nice" }] }, { validationActions: ["Warn", "Audit"] });
    const answer = await create("a");
    expect(answer).not.toHaveProperty("code");
    expect(answer.headers["warning"]).toContain("Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': not nice");
  });

  it("refuse what they cannot judge, unless they are to be lenient", async () => {
    await policy({ validations: [{ expression: "object.spec.replicas > 1" }] });
    expect(await create("a")).toMatchObject({
      code: 422,
      message: expect.stringContaining("expression 'object.spec.replicas > 1' resulted in error: no such key: spec"),
    });
  });

  it("may ask about rights, and pass over what their conditions exclude", async () => {
    await policy({
      matchConditions: [{ name: "people", expression: "!(request.userInfo.username.startsWith('system:'))" }],
      validations: [
        { expression: "!authorizer.group('').resource('secrets').namespace('default').check('list').allowed()", message: "too mighty" },
      ],
    });
    expect(await create("a")).toMatchObject({ message: expect.stringContaining("too mighty") });
    front = new TestFront(test, undefined, { username: "system:robot", groups: [] });
    expect(await create("a")).not.toHaveProperty("code");
  });

  it("are refused where their expressions do not compile", async () => {
    const path = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies";
    const validations = [{ expression: "object.x == " }, { expression: "'text'" }, { expression: "request.nme == 'a'" }];
    const { message } = await post(path, { metadata: { name: "p" }, spec: { matchConstraints: rules("configmaps"), validations } });
    expect(message).toContain(
      'spec.validations[0].expression: Invalid value: "object.x == ": compilation failed: ERROR: <input>:1:13: Syntax error',
    );
    expect(message).toContain("spec.validations[1].expression: Invalid value: \"'text'\": must evaluate to bool");
    expect(message).toContain("undefined field 'nme'");
  });

  it("cannot be kept from being taken away", async () => {
    await policy({
      matchConstraints: { resourceRules: [{ apiGroups: ["*"], apiVersions: ["*"], resources: ["*"], operations: ["*"] }] },
      validations: [{ expression: "false" }],
    });
    expect(await create("a")).toMatchObject({ code: 422 });
    const { code } = await front.request("DELETE", "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/p");
    expect(code).toBe(200);
    await test.caughtUp();
    expect(await create("a")).not.toHaveProperty("code");
  });
});
