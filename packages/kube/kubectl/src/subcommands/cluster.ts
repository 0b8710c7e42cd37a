// The commands about the server.
import { kubernetesVersion } from "@lenj/base";
import { apiVersionOf, qualifiedResource, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { expandTypes, preferredTypes } from "../api/resource-types.js";
import { formatFlags } from "../cli/help.js";
import { allNamespacesFlag, globalFlags, noHeadersFlag, type Subcommand } from "../cli/subcommand.js";
import { alignTabs, formatRows } from "../print/columns.js";
import { formatJSON } from "../print/json.js";
import { sortBy } from "../print/order.js";

const apiResources: Subcommand = {
  name: "api-resources",
  summary: "List the resource types of the server",
  flags: {
    "--api-group=GROUP": "only types of this API group",
    "--namespaced": "only namespaced types; with =false, only cluster-scoped ones",
    "--verbs=VERBS": "only types that support these verbs",
    "--categories=NAMES": "only types in these categories",
    "--sort-by=FIELD": "name or kind",
    "-o, --output=FORMAT": "wide or name",
    ...noHeadersFlag,
  },
  async run(call) {
    const { flags } = call;
    const selected = preferredTypes(await call.types()).filter(
      ({ group, namespaced, verbs, categories }) =>
        flags.list("categories").every((name) => categories?.includes(name)) &&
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
  flags: { "--client": "do not contact the server", "-o, --output=FORMAT": "yaml or json" },
  async run(call) {
    const clientVersion = { gitVersion: `${kubernetesVersion}+lenj` };
    const serverVersion = call.flags.is("client") ? undefined : await call.api.json<typeof clientVersion>("GET", "/version");
    if (call.printer) return call.io.stdout(call.printer({ clientVersion, serverVersion }));
    call.print(`Client Version: ${clientVersion.gitVersion}`);
    if (serverVersion) call.print(`Server Version: ${serverVersion.gitVersion}`);
  },
};

const clusterInfo: Subcommand = {
  name: "cluster-info",
  summary: "Show the addresses of the control plane and the cluster's services",
  async run(call) {
    const namespace = call.flags.text("namespace") ?? "kube-system";
    const labelSelector = "kubernetes.io/cluster-service=true";
    const services = await call.api.list<corev1.Service>({ type: resources.services, namespace }, { labelSelector });
    const { server } = call.session.config.connection.cluster[1];
    call.print(`Kubernetes control plane is running at ${server}`);
    for (const { metadata, spec } of services) {
      const port = spec?.ports?.[0];
      const scheme = port?.name === "https" || port?.port === 443 ? "https:" : "";
      const name = scheme || port?.name ? `${scheme}${metadata?.name}:${port?.name ?? ""}` : metadata?.name;
      const title = metadata?.labels?.["kubernetes.io/name"] ?? metadata?.name;
      call.print(`${title} is running at ${server}/api/v1/namespaces/${namespace}/services/${name}/proxy`);
    }
    call.print("\nTo further debug and diagnose cluster problems, use 'kubectl cluster-info dump'.");
  },
};

const dump: Subcommand = {
  name: "cluster-info dump",
  summary: "Print the nodes, events and workloads as JSON",
  flags: allNamespacesFlag,
  async run(call) {
    for (const type of expandTypes(await call.types(), "no,ev,rc,svc,ds,deploy,rs,po"))
      for (const namespace of type.namespaced && call.scope ? new Set(["kube-system", call.scope]) : [undefined])
        call.print(formatJSON(await call.api.get({ type, namespace }), "    "));
  },
};

const completion: Subcommand = {
  name: "completion",
  usage: "SHELL",
  summary: "Print nothing but a comment, because completion is built in",
  run: (call) => call.print("# Tab already completes kubectl's commands in this terminal."),
};

const options: Subcommand = {
  name: "options",
  summary: "List the global flags",
  run: (call) => call.print(alignTabs(formatFlags("Global flags:", globalFlags))),
};

export const clusterCommands = [completion, options, apiResources, apiVersions, version, clusterInfo, dump];
