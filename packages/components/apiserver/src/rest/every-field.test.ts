// No body may bring the server down to an internal error: every field of every kind, with nothing, too little, too much or the wrong type
// in it, is either taken or refused with its path.
import { builtinResources } from "@lenj/api";
import { formatAPIVersion, type ResourceDeclaration } from "@lenj/apimachinery";
import type { Schema, StructSchema } from "@lenj/apimachinery/schema";
import { type LogFields, SeededRandom, silentLogger } from "@lenj/base";
import { randomObject } from "../testing/random-object.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { type TestAnswer, TestFront } from "../testing/test-front.js";

type Path = readonly (string | number)[];

let test: TestAssembly;
let front: TestFront;
/** Where requests failed that must not. */
const failures: string[] = [];
const placeOf = (error: unknown): string => (error as Error).stack?.split("\n").slice(0, 3).join(" ") ?? String(error);
beforeAll(async () => {
  const logger = { ...silentLogger, error: (_message: string, fields?: LogFields): unknown => failures.push(placeOf(fields?.["error"])) };
  test = await startTestAssembly({ declarations: builtinResources, logger });
  front = new TestFront(test);
});
afterAll(() => test.close());

const long = "x".repeat(1000);

/** What users leave in a field by mistake, by what the field wants. */
function mistakes(schema: Schema): readonly unknown[] {
  switch (schema.type) {
    case "struct":
      return [null, {}, []];
    case "list":
      return [null, [], [null], {}];
    case "map":
      return [null, {}, { "": null }, { [long]: null }, []];
    case "string":
      return [null, "", long, 5];
    default:
      return [null, "", -1, long];
  }
}

/** Paths to every field of every type, each type entered once. */
function* fieldsOf(schema: StructSchema, entered: Set<string>, path: Path = []): Generator<{ path: Path; schema: Schema }> {
  if (entered.has(schema.name)) return;
  entered.add(schema.name);
  for (const field of schema.fields) {
    const here = [...path, field.name];
    yield { path: here, schema: field.schema };
    let inner: Schema = field.schema;
    const steps: (string | number)[] = [];
    while (inner.type === "list" || inner.type === "map") {
      steps.push(inner.type === "list" ? 0 : "key");
      inner = inner.type === "list" ? inner.items : inner.values;
    }
    if (inner.type === "struct") yield* fieldsOf(inner, entered, [...here, ...steps]);
  }
}

/** `object` with `value` at `path`, and what leads there made up where it is missing. */
function withValue(object: unknown, [step, ...rest]: Path, value: unknown): unknown {
  if (step === undefined) return value;
  if (typeof step === "number") {
    const list = Array.isArray(object) ? [...object] : [];
    list[step] = withValue(list[step], rest, value);
    return list;
  }
  const map = typeof object === "object" && object !== null && !Array.isArray(object) ? object : {};
  return { ...map, [step]: withValue((map as Record<string, unknown>)[step], rest, value) };
}

function complaint({ code, document }: TestAnswer): string | undefined {
  const status = document as { message?: string; details?: { causes?: { field?: string }[] } };
  // Upstream answers so, too, where an object that is to be created has a version.
  if (code === 500 && status.message === "resourceVersion should not be set on objects to be created") return undefined;
  // And for a Binding's target, whose validation errors it returns without a Status.
  if (code === 500 && /^\[?target\.(name|kind): /.test(status.message ?? "")) return undefined;
  if (code >= 500 || code < 200) return `${code} ${failures.pop() ?? status.message}`;
  if (code === 422 && (status.details?.causes ?? []).some(({ field }) => !field)) return `422 without a path: ${status.message}`;
  return undefined;
}

const entered = new Set<string>();
const collectionOf = (declaration: ResourceDeclaration): string => {
  const { gvk, plural, scope } = declaration;
  const root = gvk.group === "" ? `/api/${gvk.version}` : `/apis/${gvk.group}/${gvk.version}`;
  return `${root}${scope === "Namespaced" ? "/namespaces/default" : ""}/${plural}`;
};

const written = builtinResources.filter(({ verbs }) => verbs.includes("create"));

it.each(written.map((declaration) => [`${declaration.gvk.kind}.${declaration.gvk.group}`, declaration] as const))(
  "%s",
  async (_name, declaration) => {
    const { gvk } = declaration;
    const schema = test.schemas.kind(gvk) as StructSchema;
    const url = collectionOf(declaration);
    const head = {
      kind: gvk.kind,
      apiVersion: formatAPIVersion(gvk.group, gvk.version),
      metadata: { name: "a" },
      ...(gvk.kind === "Binding" && { target: { name: "n" } }),
    };
    const problems: string[] = [];
    const send = async (method: string, path: string, body: object, field: string): Promise<void> => {
      const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
      const problem = complaint(await front.request(method, `${path}?dryRun=All`, { body, headers: { "content-type": type } }));
      if (problem !== undefined) problems.push(`${method} ${path} ${field}: ${problem}`);
    };
    const isStored = await storeFilled(declaration, schema);
    const hasStatus = declaration.subresources.some(({ name }) => name === "status");
    for (const { path, schema: wanted } of fieldsOf(schema, entered)) {
      for (const value of mistakes(wanted)) {
        const body = withValue(head, path, value) as object;
        const field = `${path.join(".")} = ${JSON.stringify(value).slice(0, 40)}`;
        await send("POST", url, body, field);
        // One of them on a full object: the costly way round.
        if (!isStored || value !== null) continue;
        await send("PATCH", `${url}/a`, withValue({}, path, value) as object, field);
        if (hasStatus && path[0] === "status") await send("PATCH", `${url}/a/status`, withValue({}, path, value) as object, field);
      }
    }
    expect(problems).toEqual([]);
  },
);

/** Puts an object with nearly all fields into the store, past validation. */
async function storeFilled(declaration: ResourceDeclaration, schema: StructSchema): Promise<boolean> {
  const store = test.handlerContext.resources().byKind(declaration.gvk)?.store;
  if (store === undefined) return false;
  const namespace = declaration.scope === "Namespaced" ? "default" : "";
  const metadata = { name: "a", uid: "u", creationTimestamp: "2026-01-01T00:00:00Z", ...(namespace !== "" && { namespace }) };
  const { object } = test.handlerContext.codec.normalize({ ...randomObject(schema, new SeededRandom(2)), metadata }, declaration.gvk);
  await store.create(store.keyOf(namespace, "a"), object).catch(() => undefined);
  await test.caughtUp();
  return true;
}

it("takes null for what Kubernetes takes it", async () => {
  const roles = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles";
  const message = async (rules: unknown): Promise<string> => {
    const { document } = await front.request("POST", roles, { body: { metadata: { name: "r" }, rules } });
    return (document as { message: string }).message;
  };
  const verbs = "rules[0].verbs: Required value: verbs must contain at least one value";
  for (const rule of [
    { apiGroups: [""], resources: ["pods"] },
    { apiGroups: [""], resources: ["pods"], verbs: null },
  ])
    expect(await message([rule])).toBe(`Role.rbac.authorization.k8s.io "r" is invalid: ${verbs}`);
  expect(await message([null])).toContain(verbs);
  const secrets = "/api/v1/namespaces/default/secrets";
  const { code, document } = await front.request("POST", secrets, { body: { metadata: { name: "s" }, data: { token: null } } });
  expect([code, (document as { data: unknown }).data]).toEqual([201, { token: "" }]);
});
