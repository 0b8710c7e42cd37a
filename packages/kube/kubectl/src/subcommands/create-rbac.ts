import { cut } from "@lenj/base";
import type { rbacv1 } from "@lenj/proto/k8s";
import { findType } from "../api/resource-types.js";
import { PlainError, quote } from "../cli/errors.js";
import type { CommandLine } from "../cli/flags.js";
import type { Invocation } from "../cli/invocation.js";
import type { Subcommand } from "../cli/subcommand.js";
import { sortBy } from "../print/order.js";
import { generator } from "./generator.js";

const apiGroup = "rbac.authorization.k8s.io";
const apiVersion = `${apiGroup}/v1`;

export const standardVerbs = "* get list watch create update patch delete deletecollection proxy use bind escalate impersonate".split(" ");

function role(kind: "Role" | "ClusterRole"): Subcommand {
  return generator<rbacv1.Role>({
    name: `create ${kind.toLowerCase()}`,
    summary: `Create a ${kind}`,
    flags: {
      "--verb=VERBS": "allowed verbs, such as get,list,watch",
      "--resource=TYPES": "resources, such as pods,pods/log,deployments",
      "--resource-name=NAME": "allow only this object; repeatable",
      ...(kind === "ClusterRole" && { "--non-resource-url=PATHS": "allowed paths, such as /logs/*" }),
    },
    generate: async (name, call) => ({ apiVersion, kind, metadata: { name }, rules: await rulesOf(call) }),
  });
}

async function rulesOf(call: Invocation): Promise<rbacv1.PolicyRule[]> {
  const { flags } = call;
  const nonResourceURLs = flags.list("non-resource-url");
  for (const name of nonResourceURLs.length > 0 ? ["verb"] : ["verb", "resource"])
    if (!flags.has(name)) throw new Error(`at least one ${name} must be specified`);
  const verbs = flags.list("verb").includes("*") ? ["*"] : [...new Set(flags.list("verb"))];
  for (const verb of verbs) if (!standardVerbs.includes(verb)) call.warn(`Warning: '${verb}' is not a standard resource verb`);
  const byGroup = new Map<string, Set<string>>();
  for (const word of flags.list("resource")) {
    const [name, subresource] = cut(word, "/");
    const type = name.startsWith("*") ? { resource: "*", group: name.slice(2) } : findType(await call.types(), name);
    if (type === undefined) throw new PlainError(`the server doesn't have a resource type ${quote(name)}`);
    const { resource, group } = type;
    byGroup.set(group, new Set(byGroup.get(group)).add(subresource === undefined ? resource : `${resource}/${subresource}`));
  }
  const resourceNames = flags.all("resource-name");
  const rules = sortBy([...byGroup], ([group]) => group).map(([group, names]) => ({
    apiGroups: [group],
    resources: [...names],
    resourceNames,
    verbs,
  }));
  return nonResourceURLs.length > 0 ? [...rules, { nonResourceURLs, verbs }] : rules;
}

export const subjectFlags = {
  "--user=NAME": "grant the role to a user; repeatable",
  "--group=NAME": "grant the role to a group; repeatable",
  "--serviceaccount=NAMESPACE:NAME": "grant the role to a service account; repeatable",
};

export const subjectsOf = (flags: CommandLine): rbacv1.Subject[] => [
  ...flags.all("user").map((name) => ({ apiGroup, kind: "User", name })),
  ...flags.all("group").map((name) => ({ apiGroup, kind: "Group", name })),
  ...flags.all("serviceaccount").map(serviceAccountSubject),
];

function binding(kind: "RoleBinding" | "ClusterRoleBinding"): Subcommand {
  return generator<rbacv1.RoleBinding>({
    name: `create ${kind.toLowerCase()}`,
    summary: `Create a ${kind}`,
    failure: `failed to create ${kind.toLowerCase()}:`,
    flags: {
      ...(kind === "RoleBinding" && { "--role=NAME": "Role to grant" }),
      "--clusterrole=NAME": "ClusterRole to grant",
      ...subjectFlags,
    },
    generate(name, { flags }) {
      if (kind === "RoleBinding" && flags.has("role") === flags.has("clusterrole"))
        throw new Error("exactly one of clusterrole or role must be specified");
      const roleRef = {
        apiGroup,
        kind: flags.has("role") ? "Role" : "ClusterRole",
        name: flags.text("role") ?? flags.require("clusterrole"),
      };
      return { apiVersion, kind, metadata: { name }, roleRef, subjects: subjectsOf(flags) };
    },
  });
}

function serviceAccountSubject(word: string): rbacv1.Subject {
  const [namespace, name, extra] = word.split(":");
  if (!namespace || !name || extra !== undefined) throw new Error("serviceaccount must be <namespace>:<name>");
  return { kind: "ServiceAccount", namespace, name };
}

const serviceAccount = generator({
  name: "create serviceaccount",
  aliases: ["sa"],
  summary: "Create a ServiceAccount",
  failure: "failed to create serviceaccount:",
  generate: (name) => ({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name } }),
});

export const rbacGenerators = [serviceAccount, role("Role"), role("ClusterRole"), binding("RoleBinding"), binding("ClusterRoleBinding")];
