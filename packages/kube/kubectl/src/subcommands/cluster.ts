// The commands about the server and the context.
import { kubernetesVersion } from "@lenj/base";
import { apiVersionOf, qualifiedResource } from "@lenj/client";
import { preferredTypes } from "../api/resource-types.js";
import { unsupported } from "../cli/errors.js";
import { noHeadersFlag, type Subcommand } from "../cli/subcommand.js";
import { formatRows } from "../print/columns.js";
import { sortBy } from "../print/order.js";

const contextName = "lenj";

const apiResources: Subcommand = {
  name: "api-resources",
  summary: "List the resource types of the server",
  flags: {
    "--api-group=GROUP": "only types of this API group",
    "--namespaced": "only namespaced types; with =false, only cluster-scoped ones",
    "--verbs=VERBS": "only types that support these verbs",
    "--sort-by=FIELD": "name or kind",
    "-o, --output=FORMAT": "wide or name",
    ...noHeadersFlag,
  },
  async run(call) {
    const { flags } = call;
    const selected = preferredTypes(await call.types()).filter(
      ({ group, namespaced, verbs }) =>
        group === (flags.all("api-group").at(-1) ?? group) &&
        namespaced === flags.is("namespaced", namespaced) &&
        flags.list("verbs").every((verb) => verbs.includes(verb)),
    );
    const order = flags.choice("sort-by", ["name", "kind"]) ?? "group";
    const types = sortBy(
      selected,
      (type) => (order === "name" ? "" : type[order]),
      ({ resource }) => resource,
    );
    if (flags.text("output") === "name") return call.io.stdout(formatRows(types.map((type) => [qualifiedResource(type)])));
    const rows = types.map((type) =>
      [type.resource, type.shortNames ?? [], apiVersionOf(type), type.namespaced, type.kind, type.verbs, type.categories ?? []].map(String),
    );
    if (!flags.is("no-headers")) rows.unshift(["NAME", "SHORTNAMES", "APIVERSION", "NAMESPACED", "KIND", "VERBS", "CATEGORIES"]);
    call.io.stdout(formatRows(flags.text("output") === "wide" ? rows : rows.map((row) => row.slice(0, -2))));
  },
};

const apiVersions: Subcommand = {
  name: "api-versions",
  summary: "List the API groups and versions of the server",
  run: async (call) => call.print([...new Set((await call.types()).map(apiVersionOf))].sort().join("\n")),
};

const version: Subcommand = {
  name: "version",
  summary: "Show the client and server versions",
  flags: { "--client": "do not contact the server" },
  async run(call) {
    call.print(`Client Version: ${kubernetesVersion}+lenj`);
    if (!call.flags.is("client"))
      call.print(`Server Version: ${(await call.api.json<{ gitVersion: string }>("GET", "/version")).gitVersion}`);
  },
};

const setContext: Subcommand = {
  name: "config set-context",
  usage: "--current --namespace=NAMESPACE",
  summary: "Change the default namespace",
  flags: { "--current": "change the current context" },
  run(call) {
    if (call.args.join(" ") !== (call.flags.is("current") ? "" : contextName)) throw unsupported("other contexts", "Use --current.");
    if (call.flags.has("namespace")) call.session.namespace = call.flags.text("namespace") ?? "default";
    call.print(`Context "${contextName}" modified.`);
  },
};

const currentContext: Subcommand = {
  name: "config current-context",
  summary: "Show the name of the context",
  run: (call) => call.print(contextName),
};

export const clusterCommands = [apiResources, apiVersions, version, setContext, currentContext];
