// The requests for a resource, with and without errors. They follow from its declaration and its sample.
import { status as codes } from "@grpc/grpc-js";
import { builtinResources } from "@lenj/api";
import { samples } from "@lenj/api/testing";
import { formatAPIVersion, type KubernetesObject, type ResourceDeclaration, type Subresource } from "@lenj/apimachinery";
import type { Comparison } from "./comparison.js";
import type { Request } from "./fronts.js";

type Address = Omit<Request, "method">;
export const namespace = "default";
export const idOf = ({ gvk }: ResourceDeclaration): string => `${gvk.kind}.${gvk.group}/${gvk.version}`;
export const declared = (id: string): ResourceDeclaration => builtinResources.find((one) => idOf(one) === id) as ResourceDeclaration;
export const pods = declared("Pod./v1");
export const typeOf = ({ gvk }: Pick<Subresource, "gvk">): object => ({
  kind: gvk.kind,
  apiVersion: formatAPIVersion(gvk.group, gvk.version),
});
const collectionOf = (declaration: ResourceDeclaration): Address => ({
  declaration,
  ...(declaration.scope === "Namespaced" && { namespace }),
});
/** With a namespace even if the kind has none: the server must ignore it. */
export const objectOf = (declaration: Pick<Subresource, "gvk">, name: string, content: object = {}): KubernetesObject => ({
  ...typeOf(declaration),
  metadata: { namespace, name, labels: { case: "sample" } },
  ...content,
});
export const create = (
  servers: Comparison,
  declaration: ResourceDeclaration,
  name: string,
  content = samples[idOf(declaration)]?.object,
): Promise<KubernetesObject> =>
  servers.send({ ...collectionOf(declaration), method: "Create", body: objectOf(declaration, name, content) });

const access = { resourceAttributes: { namespace, verb: "get", resource: "pods" } };
/** What is posted to a resource or subresource that stores nothing, by kind. */
const posted: Readonly<Record<string, object>> = {
  Binding: { target: { kind: "Node", name: "running" } },
  Eviction: { deleteOptions: { dryRun: ["All"] } },
  TokenRequest: { spec: { audiences: ["sample"] } },
  TokenReview: { metadata: {}, spec: { token: "wrong" } },
  SelfSubjectReview: { metadata: {} },
  SelfSubjectAccessReview: { metadata: {}, spec: access },
  SelfSubjectRulesReview: { metadata: {}, spec: { namespace } },
  SubjectAccessReview: { metadata: {}, spec: { ...access, user: "u" } },
  LocalSubjectAccessReview: { metadata: { namespace }, spec: { ...access, user: "u" } },
};

export async function exerciseStored(
  servers: Comparison,
  declaration: ResourceDeclaration,
  sample = samples[idOf(declaration)],
): Promise<void> {
  const { object, name = "sample", change = {}, status = {} } = sample as NonNullable<typeof sample>;
  const all = collectionOf(declaration);
  const [one, missing] = [
    { ...all, name },
    { ...all, name: "missing" },
  ];
  const body = objectOf(declaration, name, object);
  const selected = { labelSelector: "case=sample" };

  await servers.send({ ...all, method: "Create", body, parameters: { dryRun: true } });
  await servers.send({ ...all, method: "Create", body: { ...body, metadata: { ...body.metadata, labels: { "-": "-" } } } }, "Invalid");
  const created = await servers.sendGuarded({ ...all, method: "Create", body, parameters: { fieldManager: "creator" } });
  const resourceVersion = created.metadata?.resourceVersion as string;
  await servers.send({ ...all, method: "Create", body }, "AlreadyExists");
  const current = await servers.sendGuarded({ ...one, method: "Get" });
  await servers.send({ ...missing, method: "Get" }, "NotFound");

  const annotated = (value: string, from = current): object => ({ ...from, metadata: { ...from.metadata, annotations: { a: value } } });
  await servers.sendGuarded({ ...one, method: "Update", body: annotated("updated") });
  await servers.send({ ...one, method: "Update", body: annotated("stale") }, "Conflict");
  await servers.sendGuarded({ ...one, method: "Patch", patch: ["MERGE_PATCH", change] });
  await servers.send({ ...missing, method: "Patch", patch: ["MERGE_PATCH", {}] }, "NotFound");
  await servers.send({ ...one, method: "Patch", patch: ["JSON_PATCH", [{ op: "add", path: "/metadata/annotations/b", value: "json" }]] });
  const applied = {
    ...one,
    method: "Patch",
    patch: ["APPLY_PATCH", { ...typeOf(declaration), metadata: { name, annotations: { a: "applied" } } }],
  } as const;
  await servers.send({ ...applied, parameters: { fieldManager: "applier" } }, "Conflict");
  await servers.send({ ...applied, parameters: { fieldManager: "applier", force: true } });
  if (builtinResources.includes(declaration))
    await servers.send({
      ...one,
      method: "Patch",
      patch: ["STRATEGIC_MERGE_PATCH", { metadata: { annotations: { b: null } }, unknown: 1 }],
    });

  for (const subresource of declaration.subresources) await exerciseSubresource(servers, one, subresource, status);

  const { items } = await servers.sendGuarded<{ items: object[] }>({ ...all, method: "List", parameters: selected });
  expect(items).toHaveLength(1);
  await servers.send({ ...all, method: "List", parameters: { fieldSelector: "unknown=1" } }, "BadRequest");
  await servers.sendGuarded({
    ...all,
    method: "Watch",
    parameters: { ...selected, sendInitialEvents: true, allowBookmarks: true },
    until: "BOOKMARK",
  });

  await servers.send({ ...missing, method: "Delete" }, "NotFound");
  await servers.send({ ...one, method: "Delete", deleteOptions: { preconditions: { uid: "other" } } }, "Conflict");
  await servers.send({ ...one, method: "Delete", deleteOptions: { dryRun: ["All"] } });
  const deleteOptions = { gracePeriodSeconds: 0, propagationPolicy: "Background" };
  await servers.sendGuarded({ ...one, method: "Delete", deleteOptions });
  if (declaration.plural === "namespaces") {
    const terminating = await servers.send({ ...one, method: "Get" });
    await servers.send({ ...one, subresource: "finalize", method: "Update", body: { ...terminating, spec: {} } });
  }
  await servers.send({ ...all, method: "Watch", parameters: { ...selected, resourceVersion }, until: "DELETED" });
  if (!declaration.verbs.includes("deletecollection")) return;
  await servers.send({ ...all, method: "Create", body });
  await servers.sendGuarded({ ...all, method: "DeleteCollection", parameters: selected, deleteOptions });
  await servers.send({ ...one, method: "Get" }, "NotFound");
}

async function exerciseSubresource(servers: Comparison, parent: Address, subresource: Subresource, status: object): Promise<void> {
  const { name, gvk, verbs, scale, strategy } = subresource;
  const at = { ...parent, subresource: name };
  if (servers.twins.rest.test.handlerContext.proxies.has(`${parent.declaration.gvk.group}/${parent.declaration.plural}/${name}`)) {
    // These are streams. Permission to use one is no permission to read or change the object.
    const body = await servers.send({ ...parent, method: "Get" });
    await servers.expectRefusal({ ...at, method: "Get" }, codes.UNIMPLEMENTED);
    await servers.expectRefusal({ ...at, method: "Create", body }, codes.UNIMPLEMENTED);
    await servers.expectRefusal({ ...at, method: "Update", body }, codes.UNIMPLEMENTED);
    await servers.expectRefusal({ ...at, method: "Patch", patch: ["MERGE_PATCH", {}] }, codes.UNIMPLEMENTED);
    return await servers.expectRefusal({ ...at, method: "Delete" }, codes.UNIMPLEMENTED);
  }
  await servers.send({ ...at, method: "Delete" }, "MethodNotAllowed");
  if (scale === undefined && strategy === undefined) {
    const post = (to: string): Request => ({ ...at, name: to, method: "Create", body: objectOf(subresource, to, posted[gvk.kind]) });
    await servers.sendGuarded(post(parent.name as string));
    return void (await servers.send(post("missing"), "NotFound"));
  }
  const current = verbs.includes("get")
    ? await servers.sendGuarded({ ...at, method: "Get" })
    : await servers.send({ ...parent, method: "Get" });
  const change = scale !== undefined ? { spec: { replicas: 5 } } : name === "status" && Object.keys(status).length > 0 ? { status } : {};
  await servers.send(
    { ...at, method: "Update", body: { ...current, metadata: { ...current.metadata, resourceVersion: "1" } } },
    "Conflict",
  );
  await servers.sendGuarded({ ...at, method: "Update", body: { ...current, ...change } });
  if (verbs.includes("patch"))
    await servers.sendGuarded({ ...at, method: "Patch", patch: ["MERGE_PATCH", scale === undefined ? change : { spec: { replicas: 6 } }] });
}

async function exerciseComputed(servers: Comparison, declaration: ResourceDeclaration): Promise<void> {
  const all = collectionOf(declaration);
  const { items } = await servers.sendGuarded<{ items: KubernetesObject[] }>({ ...all, method: "List" });
  await servers.sendGuarded({ ...all, name: items[0]?.metadata?.name as string, method: "Get" });
  await servers.send({ ...all, name: "missing", method: "Get" }, "NotFound");
  await servers.send({ ...all, name: "missing", method: "Delete" }, "MethodNotAllowed");
}

async function exercisePosted(servers: Comparison, declaration: ResourceDeclaration): Promise<void> {
  const request = {
    ...collectionOf(declaration),
    method: "Create",
    body: objectOf(declaration, "unbound", posted[declaration.gvk.kind]),
  } as const;
  await servers.send({ ...collectionOf(declaration), method: "List" }, "MethodNotAllowed");
  if (declaration.plural !== "bindings") return void (await servers.sendGuarded(request));
  await servers.send(request, "NotFound");
  await create(servers, pods, "unbound");
  await servers.sendGuarded(request);
  await servers.send(request, "Conflict");
  const pod = { declaration: pods, namespace, name: "unbound" };
  expect(await servers.send({ ...pod, method: "Delete", deleteOptions: { gracePeriodSeconds: 0 } })).toMatchObject({
    spec: { nodeName: "running" },
  });
}

export function exercise(servers: Comparison, declaration: ResourceDeclaration): Promise<void> {
  if (declaration.storage !== undefined) return exerciseStored(servers, declaration);
  return declaration.verbs.includes("get") ? exerciseComputed(servers, declaration) : exercisePosted(servers, declaration);
}
