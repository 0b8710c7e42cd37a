import { cut } from "@lenj/base";
import type { authenticationv1, authorizationv1 } from "@lenj/proto/k8s";
import { findType } from "../api/resource-types.js";
import type { Invocation } from "../cli/invocation.js";
import { allNamespacesFlag, type Subcommand } from "../cli/subcommand.js";
import { ruleHeaders, ruleRows } from "../describe/rbac.js";
import { formatRows } from "../print/columns.js";
import { formatValue } from "../print/json.js";
import { sortedEntries } from "../print/order.js";
import { standardVerbs } from "./create-rbac.js";

export const canI: Subcommand = {
  name: "auth can-i",
  usage: "VERB TYPE[/NAME] | VERB /PATH",
  summary: "Check whether a request is allowed",
  flags: {
    "--list": "list all permissions in the namespace",
    "--subresource=NAME": "such as log or scale",
    "-q, --quiet": "only set the exit code",
    ...allNamespacesFlag,
  },
  async run(call) {
    if (call.flags.is("list")) return listPermissions(call);
    const [verb, subject, extra] = call.args;
    if (verb === undefined || subject === undefined || extra !== undefined)
      throw new Error(
        "you must specify two arguments: verb resource or verb resource/resourceName.\nSee 'kubectl auth can-i -h' for help and examples.",
      );
    const spec = subject.startsWith("/")
      ? { nonResourceAttributes: { verb, path: subject } }
      : { resourceAttributes: await attributesOf(call, verb, subject) };
    const { status } = await review<authorizationv1.SelfSubjectAccessReview>(call, "authorization", "SelfSubjectAccessReview", spec);
    if (!call.flags.is("quiet"))
      call.print(status?.allowed ? "yes" : ["no", status?.reason, status?.evaluationError].filter(Boolean).join(" - "));
    return status?.allowed ? 0 : 1;
  },
};

export const whoami: Subcommand = {
  name: "auth whoami",
  summary: "Show your user name and groups",
  async run(call) {
    const { status } = await review<authenticationv1.SelfSubjectReview>(call, "authentication", "SelfSubjectReview");
    const { username, uid, groups, extra } = status?.userInfo ?? {};
    const rows = [
      ["ATTRIBUTE", "VALUE"],
      ["Username", username],
      ["UID", uid],
      ["Groups", groups],
      ...sortedEntries(extra).map(([key, values]) => [`Extra: ${key}`, values]),
    ];
    call.io.stdout(formatRows(rows.filter(([, value]) => value !== undefined).map((row) => row.map(formatValue))));
  },
};

function review<T>({ api }: Invocation, area: string, kind: string, spec?: object): Promise<T> {
  const type = { group: `${area}.k8s.io`, version: "v1", resource: `${kind.toLowerCase()}s` };
  return api.create({ type }, { apiVersion: `${type.group}/v1`, kind, spec });
}

async function attributesOf(call: Invocation, verb: string, subject: string): Promise<authorizationv1.ResourceAttributes> {
  const [word, name] = cut(subject, "/");
  const type = findType(await call.types(), word);
  if (type === undefined && !["*", "users", "groups"].includes(word))
    call.warn(`Warning: the server doesn't have a resource type '${word}'\n`);
  if (type?.namespaced === false && call.scope !== undefined)
    call.warn(`Warning: resource '${type.resource}' is not namespace scoped${type.group && ` in group '${type.group}'`}\n`);
  if (!standardVerbs.includes(verb)) call.warn(`Warning: verb '${verb}' is not a known verb\n`);
  return {
    verb,
    name,
    namespace: call.scope,
    group: type?.group,
    resource: type?.resource ?? word,
    subresource: call.flags.text("subresource"),
  };
}

async function listPermissions(call: Invocation): Promise<void> {
  if (call.args.length > 0 || ["quiet", "subresource", "all-namespaces"].some((flag) => call.flags.has(flag)))
    throw new Error("--list cannot be combined with arguments, --quiet, --subresource or --all-namespaces");
  const { status } = await review<authorizationv1.SelfSubjectRulesReview>(call, "authorization", "SelfSubjectRulesReview", {
    namespace: call.namespace,
  });
  if (status?.incomplete) call.warn(`Warning: the list may be incomplete: ${status.evaluationError}`);
  call.io.stdout(formatRows([ruleHeaders, ...ruleRows([...(status?.resourceRules ?? []), ...(status?.nonResourceRules ?? [])])]));
}
