// The commands about the server.
import { kubernetesVersion } from "@lenj/base";
import { apiVersionOf, qualifiedResource, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { preferredTypes } from "../api/resource-types.js";
import { unsupported } from "../cli/errors.js";
import { noHeadersFlag, type Subcommand } from "../cli/subcommand.js";
import { formatRows } from "../print/columns.js";
import { sortBy } from "../print/order.js";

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

const clusterInfo: Subcommand = {
  name: "cluster-info",
  usage: "",
  summary: "Show the addresses of the control plane and the cluster's services",
  async run(call) {
    if (call.args.length > 0) throw unsupported(`the command "cluster-info ${call.args[0]}"`, "Use 'kubectl get all -A -o yaml'.");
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

const completion: Subcommand = {
  name: "completion",
  usage: "SHELL",
  summary: "Print nothing but a comment, because completion is built in",
  run: (call) => call.print("# Tab already completes kubectl's commands in this terminal."),
};

export const clusterCommands = [completion, apiResources, apiVersions, version, clusterInfo];
