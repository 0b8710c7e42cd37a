import { cut } from "@lenj/base";
import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import { type FlagTable, parsePairs } from "../cli/flags.js";
import type { Subcommand } from "../cli/subcommand.js";
import { generator, intOrString } from "./generator.js";

function service(type: "ClusterIP" | "NodePort" | "LoadBalancer" | "ExternalName", ownFlags: FlagTable = {}): Subcommand {
  return generator<corev1.Service>({
    name: `create service ${type.toLowerCase()}`,
    groupAliases: ["svc"],
    summary: `Create a Service of type ${type}`,
    failure: `failed to create ${type} service:`,
    flags: { "--tcp=PORT[:TARGET],...": "ports of the Service, and of its pods", ...ownFlags },
    generate(name, { flags }) {
      const clusterIP = flags.text("clusterip");
      const externalName = type === "ExternalName" ? flags.require("external-name") : undefined;
      if (!flags.has("tcp") && clusterIP !== "None" && externalName === undefined)
        throw new Error("at least one tcp port specifier must be provided");
      const ports = flags.list("tcp").map((pair): corev1.ServicePort => {
        const [port, target = port] = cut(pair, ":");
        if (!/^\d+$/.test(port)) throw new Error(`strconv.ParseUint: parsing "${port}": invalid syntax`);
        const numbers = { port: Number(port), targetPort: intOrString(target), nodePort: flags.integer("node-port") };
        return { name: pair.replace(":", "-"), protocol: "TCP", ...numbers };
      });
      const labels = { app: name };
      return {
        apiVersion: "v1",
        kind: "Service",
        metadata: { name, labels },
        spec: { type, selector: labels, ports, clusterIP, externalName },
      };
    },
  });
}

function backendOf(text: string): networkingv1.IngressBackend {
  const [name, port] = cut(text, ":");
  if (!port) throw new Error("default-backend should be in format servicename:serviceport");
  return { service: { name, port: /^\d+$/.test(port) ? { number: Number(port) } : { name: port } } };
}

const ingress = generator<networkingv1.Ingress>({
  name: "create ingress",
  aliases: ["ing"],
  summary: "Create an Ingress",
  failure: "failed to create ingress:",
  flags: {
    "--rule=HOST/PATH=SERVICE:PORT[,tls[=SECRET]]": "route a path, or a prefix if it ends in *; repeatable",
    "--class=NAME": "IngressClass",
    "--default-backend=SERVICE:PORT": "receives the requests that match no rule",
    "--annotation=KEY=VALUE": "add an annotation; repeatable",
  },
  generate(name, { flags }) {
    const fallback = flags.text("default-backend");
    if (fallback === undefined && !flags.has("rule"))
      throw new Error(
        "not enough information provided: every ingress has to either specify a default-backend (which catches all traffic) or a list of rules (which catch specific paths)",
      );
    const pathsByHost = new Map<string, networkingv1.HTTPIngressPath[]>();
    const hostsBySecret = new Map<string, string[]>();
    for (const rule of flags.all("rule")) {
      const [, host = "", path, backend = "", tls, secret = ""] =
        /^([\w*.-]*)(\/.*)=([\w-]+:[\w-]+)(,tls(?:=([\w.-]+))?)?$/.exec(rule) ?? [];
      if (path === undefined) throw new Error(`rule ${rule} is invalid and should be in format host/path=svcname:svcport[,tls[=secret]]`);
      const pathType = path.endsWith("*") ? "Prefix" : "Exact";
      pathsByHost.set(host, [...(pathsByHost.get(host) ?? []), { path: path.replace(/\*$/, ""), pathType, backend: backendOf(backend) }]);
      if (tls !== undefined && host + secret !== "") hostsBySecret.set(secret, [...(hostsBySecret.get(secret) ?? []), host]);
    }
    const spec = {
      ingressClassName: flags.text("class"),
      defaultBackend: fallback === undefined ? undefined : backendOf(fallback),
      rules: [...pathsByHost].map(([host, paths]) => ({ host: host.replace(/^_$/, ""), http: { paths } })),
      tls: [...hostsBySecret].map(([secretName, hosts]) => ({ secretName, hosts: [...new Set(hosts)].filter(Boolean) })),
    };
    const annotations = parsePairs(flags.all("annotation"), "annotation");
    return { apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata: { name, annotations }, spec };
  },
});

export const networkGenerators: readonly Subcommand[] = [
  service("ClusterIP", { "--clusterip=ADDRESS": "cluster IP, or None for a headless Service" }),
  service("NodePort", { "--node-port=N": "port on each node (default: a free one)" }),
  service("LoadBalancer"),
  service("ExternalName", { "--external-name=HOST": "DNS name that the Service stands for" }),
  ingress,
];
