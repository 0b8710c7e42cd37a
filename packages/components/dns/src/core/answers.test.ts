import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { answerQuestion, rotateAddresses } from "./answers.js";
import type { ClusterView } from "./cluster-names.js";

const web: corev1.Service = {
  metadata: { name: "web", namespace: "default" },
  spec: { clusterIP: "10.96.0.7", clusterIPs: ["10.96.0.7"], ports: [{ name: "http", port: 80, protocol: "TCP" }] },
};
const db: corev1.Service = {
  metadata: { name: "db", namespace: "default" },
  spec: { clusterIP: "None", ports: [{ name: "sql", port: 5432 }] },
};
const empty: corev1.Service = { metadata: { name: "empty", namespace: "default" }, spec: { clusterIP: "None" } };
const externalName = (name: string, target: string): corev1.Service => ({
  metadata: { name, namespace: "default" },
  spec: { type: "ExternalName", externalName: target },
});
const aliases = [
  externalName("alias", "example.org"),
  externalName("to-web", "web.default.svc.cluster.local"),
  externalName("to-alias", "To-Web.default.svc.cluster.local."),
  externalName("to-nothing", "nothing.default.svc.cluster.local"),
  externalName("circle", "ring.default.svc.cluster.local"),
  externalName("ring", "circle.default.svc.cluster.local"),
  externalName("address", "192.0.2.1"),
];
const dbSlice: discoveryv1.EndpointSlice = {
  metadata: { name: "db-1", namespace: "default", labels: { "kubernetes.io/service-name": "db" } },
  addressType: "IPv4",
  ports: [{ name: "sql", port: 5432, protocol: "TCP" }],
  endpoints: [
    { addresses: ["10.244.1.2"], hostname: "db-0", conditions: { ready: true } },
    { addresses: ["10.244.2.3"], conditions: { ready: true } },
    { addresses: ["10.244.2.4"], hostname: "db-2", conditions: { ready: false } },
  ],
};
const webSlice: discoveryv1.EndpointSlice = {
  metadata: { name: "web-1", namespace: "default", labels: { "kubernetes.io/service-name": "web" } },
  addressType: "IPv4",
  endpoints: [{ addresses: ["10.244.3.9"] }],
};
const dual: corev1.Service = {
  metadata: { name: "dual", namespace: "default" },
  spec: { clusterIP: "10.96.0.8", clusterIPs: ["10.96.0.8", "fd00:10:96::8"], ports: [{ port: 80 }] },
};

const view: ClusterView = {
  service: (namespace, name) =>
    [web, db, empty, dual, ...aliases].find((service) => service.metadata?.name === name && service.metadata.namespace === namespace),
  slices: (_namespace, service) => (service === "db" ? [dbSlice] : service === "web" ? [webSlice] : []),
  hasNamespace: (name) => name === "default",
  serviceByClusterIP: (ip) => [web, dual].find(({ spec }) => spec?.clusterIPs?.includes(ip)),
  slicesByAddress: (ip) => (ip.startsWith("10.244.") ? [dbSlice] : []),
};

const ask = (name: string, type = "A") => answerQuestion({ name, type }, view, "cluster.local", 1);
const data = (name: string, type = "A") => ask(name, type).answers.map((record) => record.data);

describe("answerQuestion()", () => {
  it("matches a fixed name with a leading * against the end of names, after the exact ones", () => {
    const hosts = new Map(Object.entries({ "*-control-plane": "10.200.0.4", "own-control-plane": "10.200.1.1" }));
    const fixed = (name: string) => answerQuestion({ name, type: "A" }, view, "cluster.local", 1, hosts);
    expect(fixed("Other-control-plane.").answers).toMatchObject([{ data: "10.200.0.4" }]);
    expect(fixed("other-control-plane").outside).toBeUndefined();
    expect(fixed("v1.35-control-plane").answers).toMatchObject([{ data: "10.200.0.4" }]);
    expect(fixed("own-control-plane").answers).toMatchObject([{ data: "10.200.1.1" }]);
    for (const name of ["other-control-plane.cluster.local", "other-worker"]) expect(fixed(name).rcode).toBe("NXDOMAIN");
  });

  it("names the Service kube-dns as the zone's name server", () => {
    const withDNS = {
      ...view,
      service: (namespace: string, name: string) => (`${namespace}/${name}` === "kube-system/kube-dns" ? dual : undefined),
    };
    const answer = (name: string, type: string) => answerQuestion({ name, type }, withDNS, "cluster.local", 1);
    const server = "kube-dns.kube-system.svc.cluster.local";
    expect(answer("cluster.local", "NS")).toMatchObject({
      answers: [{ name: "cluster.local", type: "NS", data: server }],
      additionals: ["10.96.0.8", "fd00:10:96::8"].map((data) => ({ name: server, data })),
    });
    expect(answer("ns.dns.cluster.local", "A").answers).toMatchObject([{ name: "ns.dns.cluster.local", data: "10.96.0.8" }]);
    expect(answer("svc.cluster.local", "NS")).toMatchObject({ rcode: "NOERROR", answers: [] });
  });

  it("gives a service's cluster IP, whatever the case of the name", () => {
    expect(data("web.default.svc.cluster.local")).toEqual(["10.96.0.7"]);
    expect(ask("WEB.default.svc.Cluster.Local").answers[0]).toMatchObject({ name: "WEB.default.svc.Cluster.Local", data: "10.96.0.7" });
  });

  it("gives a headless service's ready endpoints, and each by its own name", () => {
    expect(data("db.default.svc.cluster.local")).toEqual(["10.244.1.2", "10.244.2.3"]);
    expect(data("db-0.db.default.svc.cluster.local")).toEqual(["10.244.1.2"]);
    expect(data("10-244-2-3.db.default.svc.cluster.local")).toEqual(["10.244.2.3"]);
    expect(ask("db-2.db.default.svc.cluster.local").rcode).toBe("NXDOMAIN");
  });

  it("gives ports by SRV, with the targets' addresses beside them", () => {
    expect(data("_http._tcp.web.default.svc.cluster.local", "SRV")).toEqual([
      { priority: 0, weight: 100, port: 80, target: "web.default.svc.cluster.local" },
    ]);
    const headless = ask("_sql._tcp.db.default.svc.cluster.local", "SRV");
    expect(headless.answers.map((record) => (record.type === "SRV" ? record.data.target : ""))).toEqual([
      "db-0.db.default.svc.cluster.local",
      "10-244-2-3.db.default.svc.cluster.local",
    ]);
    expect(headless.additionals.map((record) => record.data)).toEqual(["10.244.1.2", "10.244.2.3"]);
    expect(ask("_ftp._tcp.web.default.svc.cluster.local", "SRV").rcode).toBe("NXDOMAIN");
  });

  it("tells a missing name from a missing type", () => {
    const missing = ask("nope.default.svc.cluster.local");
    expect([missing.rcode, missing.authorities[0]?.type]).toEqual(["NXDOMAIN", "SOA"]);
    const noType = ask("web.default.svc.cluster.local", "AAAA");
    expect([noType.rcode, noType.answers.length, noType.authorities[0]?.type]).toEqual(["NOERROR", 0, "SOA"]);
    expect(ask("default.svc.cluster.local").rcode).toBe("NOERROR");
    expect(ask("nowhere.svc.cluster.local").rcode).toBe("NXDOMAIN");
  });

  it("follows an external name to its target's addresses, through other aliases too", () => {
    const web = { name: "web.default.svc.cluster.local", type: "A", data: "10.96.0.7" };
    expect(ask("to-web.default.svc.cluster.local").answers).toMatchObject([{ type: "CNAME", data: web.name }, web]);
    expect(ask("to-alias.default.svc.cluster.local").answers).toMatchObject([
      { name: "to-alias.default.svc.cluster.local", type: "CNAME", data: "to-web.default.svc.cluster.local" },
      { name: "to-web.default.svc.cluster.local", type: "CNAME", data: web.name },
      web,
    ]);
    expect(ask("to-web.default.svc.cluster.local", "CNAME").answers).toHaveLength(1);
  });

  it("says where an external name leaves the cluster", () => {
    const found = ask("alias.default.svc.cluster.local");
    expect(found.answers).toMatchObject([{ type: "CNAME", data: "example.org" }]);
    expect(found.outside).toBe("example.org");
    expect(ask("alias.default.svc.cluster.local", "CNAME").outside).toBeUndefined();
  });

  it("has no records for aliases that lead nowhere or in a circle, and no name for one to an address", () => {
    for (const name of ["to-nothing", "circle"])
      expect(ask(`${name}.default.svc.cluster.local`)).toMatchObject({ rcode: "NOERROR", answers: [], authorities: [{ type: "SOA" }] });
    expect(ask("address.default.svc.cluster.local").rcode).toBe("NXDOMAIN");
  });

  it("follows an alias only for addresses", () => {
    expect(ask("to-web.default.svc.cluster.local", "SRV")).toMatchObject({ rcode: "NOERROR", answers: [] });
  });

  it("divides the weight among the targets, and gives an endpoint's ports under its own name", () => {
    expect(data("db.default.svc.cluster.local", "SRV")).toMatchObject([{ weight: 50 }, { weight: 50 }]);
    expect(data("db-0.db.default.svc.cluster.local", "SRV")).toMatchObject([{ weight: 100, port: 5432 }]);
    expect(data("_sql._tcp.db.default.svc.cluster.local")).toEqual(["10.244.1.2", "10.244.2.3"]);
  });

  it("has no name for the address of an endpoint that is not ready", () => {
    expect(ask("4.2.244.10.in-addr.arpa", "PTR").rcode).toBe("NXDOMAIN");
  });

  it("lets clients cache an answer for as long as kubeadm's Corefile does", () => {
    expect(ask("web.default.svc.cluster.local").answers).toMatchObject([{ ttl: 30 }]);
  });

  it("does not know a headless service without ready endpoints", () => {
    expect(ask("empty.default.svc.cluster.local").rcode).toBe("NXDOMAIN");
  });

  it("reads the null that stands for a slice's empty lists", () => {
    const askWith = (lists: object) =>
      answerQuestion(
        { name: "db.default.svc.cluster.local", type: "A" },
        { ...view, slices: () => [{ ...dbSlice, ...lists }] },
        "cluster.local",
        1,
      );
    expect(askWith({ endpoints: null, ports: null }).rcode).toBe("NXDOMAIN");
    expect(askWith({ ports: null }).answers.map(({ data }) => data)).toEqual(["10.244.1.2", "10.244.2.3"]);
  });

  it("gives the endpoints of any service by their own names", () => {
    expect(data("10-244-3-9.web.default.svc.cluster.local")).toEqual(["10.244.3.9"]);
  });

  it("gives names of addresses", () => {
    expect(data("7.0.96.10.in-addr.arpa", "PTR")).toEqual(["web.default.svc.cluster.local"]);
    expect(data("2.1.244.10.in-addr.arpa", "PTR")).toEqual(["db-0.db.default.svc.cluster.local"]);
    expect(data("10-244-9-9.default.pod.cluster.local")).toEqual(["10.244.9.9"]);
  });

  it("knows services by addresses of both families, and by each address the service", () => {
    expect([data("dual.default.svc.cluster.local"), data("dual.default.svc.cluster.local", "AAAA")]).toEqual([
      ["10.96.0.8"],
      ["fd00:10:96::8"],
    ]);
    const reverse = `8.${"0.".repeat(19)}6.9.0.0.0.1.0.0.0.0.d.f.ip6.arpa`;
    expect(data(reverse, "PTR")).toEqual(["dual.default.svc.cluster.local"]);
    expect(ask("0.0.d.f.ip6.arpa", "PTR").rcode).toBe("NXDOMAIN");
  });

  it("says the version of the specification that it follows", () => {
    expect(data("dns-version.cluster.local", "TXT")).toEqual(["1.1.0"]);
  });

  it("leaves other zones, and addresses it does not know, to servers outside", () => {
    expect(ask("Example.org.")).toMatchObject({ rcode: "NXDOMAIN", outside: "Example.org" });
    expect(ask("1.2.0.192.in-addr.arpa", "PTR")).toMatchObject({ rcode: "NXDOMAIN", outside: "1.2.0.192.in-addr.arpa" });
  });
});

describe("rotateAddresses()", () => {
  it("gives each address its turn and keeps aliases in front", () => {
    const answers = ["CNAME", "A", "A", "A"].map((type, n) => ({ type, n }));
    expect([0, 1, 2, 3].map((turn) => rotateAddresses(answers, turn).map(({ n }) => n))).toEqual([
      [0, 1, 2, 3],
      [0, 2, 3, 1],
      [0, 3, 1, 2],
      [0, 1, 2, 3],
    ]);
  });
});

it.each([
  ["nothing.default.svc", "SOA", "NOERROR", 0],
  ["default.svc", "TXT", "NXDOMAIN", 0],
  ["web.default.svc", "TXT", "NOERROR", 0],
  ["dns-version", "A", "NXDOMAIN", 0],
  ["svc", "AXFR", "REFUSED", 0],
  ["x.10-244-1-2.default.pod", "A", "NOERROR", 1],
  ["10-244-1-02.default.pod", "A", "NXDOMAIN", 0],
  ["_._tcp.web.default.svc", "SRV", "NOERROR", 1],
])("responds to %s %s as CoreDNS does", (name, type, rcode, count) => {
  const answer = ask(`${name}.cluster.local`, type);
  expect([answer.rcode, answer.answers.length]).toEqual([rcode, count]);
});

it("takes no address from a slice of names", () => {
  const named: ClusterView = { ...view, slices: () => [{ ...dbSlice, addressType: "FQDN" }] };
  const question = { name: "db.default.svc.cluster.local", type: "A" };
  expect([view, named].map((one) => answerQuestion(question, one, "cluster.local", 1).answers.length)).toEqual([2, 0]);
});

it("knows a reverse name only for PTR", () => {
  const codeOf = (type: string): string => answerQuestion({ name: "7.0.96.10.in-addr.arpa", type }, view, "cluster.local", 1).rcode;
  expect(["PTR", "A"].map(codeOf)).toEqual(["NOERROR", "NXDOMAIN"]);
});
