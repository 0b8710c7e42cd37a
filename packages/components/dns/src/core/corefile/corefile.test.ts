import { answerQuestion } from "../answers.js";
import type { ClusterView } from "../cluster-names.js";
import { type Resolution, resolve } from "../resolve.js";
import type { Reply } from "../respond.js";
import { parseCorefile } from "./corefile.js";
import { locateServer } from "./forward.js";

const metadata = (name: string) => ({ name, namespace: "default" });
const ports = [{ name: "dns", port: 53, protocol: "UDP" as const }];
const web = { metadata: metadata("web"), spec: { clusterIP: "10.96.0.7", ports } };
const alias = { metadata: metadata("alias"), spec: { type: "ExternalName" as const, externalName: "a.test" } };
const endpoints = [{ addresses: ["10.244.0.2"] }, { addresses: ["10.244.0.3"], conditions: { ready: false } }];
const view: ClusterView = {
  service: (_namespace, name) => [web, alias].find((service) => service.metadata.name === name),
  slices: () => [{ addressType: "IPv4", ports: [{ name: "dns", port: 5353 }], endpoints }],
  hasNamespace: () => true,
  serviceByClusterIP: (ip) => (ip === "10.96.0.7" ? web : undefined),
  slicesByAddress: () => [],
};
const kubernetes = "kubernetes cluster.local in-addr.arpa ip6.arpa";
const hosts = (options = "fallthrough") => `hosts {\n192.0.2.1 a.test web.a.test # mine\n2001:DB8:0::1 six.test\n${options}\n}`;
const corefileOf = (lines: string) => `.:53 {\n${kubernetes}\nforward . /etc/resolv.conf\n${lines}\n}\n`;

function ask(text: string, name: string, type = "A"): Resolution {
  const { blocks } = parseCorefile(text, "cluster.local");
  return resolve({ name, type }, { blocks, cluster: (question) => answerQuestion(question, view, "cluster.local", 1) });
}
const show = ({ rcode, answers = [] }: Reply) => [rcode, ...answers.map(({ name, ttl, data }) => `${name} ${ttl} ${data}`)].join(", ");
const summary = (found: Resolution) => ("reply" in found ? show(found.reply) : `forward ${found.question.name}`);

it.each([
  [hosts(), "A.test", "A", "NOERROR, a.test 3600 192.0.2.1"],
  [`${hosts()}\ncache 30`, "a.test", "A", "NOERROR, a.test 30 192.0.2.1"],
  [hosts("ttl 60"), "six.test", "AAAA", "NOERROR, six.test 60 2001:db8::1"],
  [hosts(), "a.test", "AAAA", "NOERROR"],
  [hosts(), "other.test", "A", "forward other.test"],
  [hosts(""), "web.default.svc.cluster.local", "A", "SERVFAIL"],
  [hosts("fallthrough cluster.local"), "other.test", "A", "SERVFAIL"],
  [hosts(), "1.2.0.192.in-addr.arpa", "PTR", "NOERROR, 1.2.0.192.in-addr.arpa 3600 a.test, 1.2.0.192.in-addr.arpa 3600 web.a.test"],
  [hosts("no_reverse"), "1.2.0.192.in-addr.arpa", "PTR", "NXDOMAIN"],
  [hosts(), "alias.default.svc.cluster.local", "A", "NOERROR, alias.default.svc.cluster.local 5 a.test, a.test 3600 192.0.2.1"],
])("%j answers %s %s", (lines, name, type, expected) => expect(summary(ask(corefileOf(lines), name, type))).toBe(expected));

it.each([
  ["rewrite name foo.test web.default.svc.cluster.local", "foo.test", "foo.test 5 10.96.0.7"],
  ["rewrite name suffix .foo.test .a.test", "web.foo.test", "web.a.test 3600 192.0.2.1"],
  ["rewrite name suffix .foo.test .a.test answer auto", "web.foo.test", "web.foo.test 3600 192.0.2.1"],
  ["rewrite name prefix foo web answer auto", "foo.a.test", "foo.a.test 3600 192.0.2.1"],
  ["rewrite name substring foo a", "web.foo.test", "web.a.test 3600 192.0.2.1"],
  [
    "rewrite stop {\nname regex (.*)\\.foo\\.test {1}.a.test\nanswer name (.*)\\.a\\.test {1}.x.test\n}",
    "web.foo.test",
    "web.x.test 3600 192.0.2.1",
  ],
  ["rewrite name regex \\A([[:alnum:]]+)\\Q.foo.\\E\\pL+\\.\\z {1}.a.test", "web.foo.test", "web.a.test 3600 192.0.2.1"],
  ["rewrite continue name foo.test bar.test\nrewrite name bar.test a.test", "foo.test", "foo.test 3600 192.0.2.1"],
])("%j rewrites %s", (rules, name, expected) =>
  expect(summary(ask(corefileOf(`${rules}\n${hosts()}`), name))).toBe(`NOERROR, ${expected}`),
);

it("stops at the first rule, and reverts the response of a server outside", () => {
  const found = ask(corefileOf("rewrite name foo.test bar.test\nrewrite name bar.test baz.test"), "foo.test");
  const answers = [{ name: "bar.test", type: "A", ttl: 9, data: "192.0.2.9" }];
  expect(summary(found)).toBe("forward bar.test");
  expect("finish" in found && show(found.finish({ rcode: "NOERROR", answers }))).toBe("NOERROR, foo.test 9 192.0.2.9");
});

it("fails a loop of rewrites and aliases", () =>
  expect(summary(ask(corefileOf("rewrite name a.test alias.default.svc.cluster.local"), "a.test"))).toBe("SERVFAIL"));

it("gives a name to the server block with the longest zone", () => {
  const stub = "corp.test:53,\nother.test {\nforward . 10.96.0.7 [2001:db8::1]:5353 {\nexcept x.corp.test\nforce_tcp\n}\n}";
  const servers = [
    { address: "10.96.0.7", port: 53 },
    { address: "2001:db8::1", port: 5353 },
  ];
  for (const name of ["db.corp.test", "other.test"])
    expect(ask(corefileOf("") + stub, name)).toMatchObject({ forward: { servers, isTCPOnly: true } });
  expect(ask(corefileOf("") + stub, "notcorp.test")).toMatchObject({ forward: { servers: ["/etc/resolv.conf"] } });
  expect([summary(ask(stub, "x.corp.test")), summary(ask(stub, "a.test"))]).toEqual(["SERVFAIL", "REFUSED"]);
});

it("reaches a Service at its ready endpoints", () => {
  expect(locateServer({ address: "10.96.0.7", port: 53 }, "udp", view)).toEqual([{ address: "10.244.0.2", port: 5353 }]);
  expect(locateServer({ address: "10.96.0.7", port: 53 }, "tcp", view)).toEqual([]);
});

it("names each line that is not supported", () => {
  const lines = "any\ncache 30 {\nserve_stale\n}\nrewrite type ANY A\nforward x.test tls://192.0.2.1\nerrors";
  const { refused } = parseCorefile(`${corefileOf(lines)}.:5353 {\n}`, "cluster.local");
  expect(refused.map((line) => /^line \d+/.exec(line)?.[0])).toEqual([4, 6, 8, 9, 12].map((line) => `line ${line}`));
  expect(refused[0]).toBe('line 4: "any" is not supported');
});

const webName = "web.default.svc.cluster.local";

it.each([
  "acl {\nblock\n}",
  "template ANY AAAA {\nrcode NOERROR\n}",
  "hosts /etc/coredns/NodeHosts",
  "import custom/*",
  "of_a_later_version",
])("%j closes its server block, and no other", (lines) => {
  expect(summary(ask(corefileOf(lines), webName))).toBe("SERVFAIL");
  expect(summary(ask(corefileOf(lines), "kubernetes.default.svc.cluster.local"))).not.toBe("SERVFAIL");
  const withStub = `${corefileOf("")}corp.test {\n${lines}\nforward . 192.0.2.1\n}`;
  expect([webName, "a.corp.test"].map((name) => summary(ask(withStub, name)))).toEqual([`NOERROR, ${webName} 5 10.96.0.7`, "SERVFAIL"]);
});

it("accepts the lines that change no response", () => {
  const lines =
    "log . {\nclass error\n}\nhealth :8080\nreload 10s\ncache 10 {\nprefetch 5\n}\nforward a.test 192.0.2.1 {\nmax_concurrent 5\n}";
  expect(parseCorefile(corefileOf(lines), "cluster.local").refused).toEqual([]);
});

it.each([
  [`${kubernetes} {\nttl 30\n}`, webName, "A", `NOERROR, ${webName} 30 10.96.0.7`],
  [`${kubernetes} {\npods insecure\n}`, "1-2-3-4.a.pod.cluster.local", "A", "NOERROR, 1-2-3-4.a.pod.cluster.local 5 1.2.3.4"],
  [kubernetes, "1-2-3-4.a.pod.cluster.local", "A", "NXDOMAIN"],
  [`${kubernetes} {\npods verified\n}`, webName, "A", "SERVFAIL"],
  [`${kubernetes} {\nfallthrough in-addr.arpa\n}`, "1.2.0.192.in-addr.arpa", "PTR", "forward 1.2.0.192.in-addr.arpa"],
  [`${kubernetes} {\nfallthrough\n}`, "none.cluster.local", "A", "forward none.cluster.local"],
  ["kubernetes cluster.local", "7.0.96.10.in-addr.arpa", "PTR", "forward 7.0.96.10.in-addr.arpa"],
  ["kubernetes cluster.local other.local", webName, "A", "SERVFAIL"],
])("%j answers %s %s", (lines, name, type, expected) =>
  expect(summary(ask(`.:53 {\n${lines}\nforward . /etc/resolv.conf\n}`, name, type))).toBe(expected),
);

it.each([
  [".:53 {\nhosts {\n}", 1, "not closed"],
  [corefileOf("}"), 5, 'unexpected "}"'],
  [corefileOf("rewrite name regex ( x"), 4, "invalid regular expression"],
  [corefileOf("rewrite name a"), 4, "expected rewrite"],
  [corefileOf("rewrite name suffix a b answer"), 4, "expected answer"],
  [corefileOf("forward ."), 4, "expected forward"],
  [corefileOf(hosts("fallthrough\n192.0.2.2 late.test")), 8, "before fallthrough"],
  [corefileOf("") + corefileOf(""), 6, "already defined"],
  [corefileOf("cache 0"), 4, "at least 1"],
  [corefileOf("cache\ncache"), 5, "only one cache"],
  ["", 1, "no server block"],
])("rejects %j", (text, line, message) =>
  expect(() => parseCorefile(text, "cluster.local")).toThrow(expect.objectContaining({ line, message: expect.stringContaining(message) })),
);

it.each([
  ["", undefined],
  ["cache 10 other.test", undefined],
  ["cache", { success: { secondsMax: 3_600 }, denial: { secondsMax: 1_800 } }],
  ["cache 10 test", { success: { secondsMin: 5, secondsMax: 10, isKept: true } }],
  ["cache 10 {\nsuccess 100 60 0\n}", { success: { secondsMin: 0, secondsMax: 60 }, denial: { secondsMax: 10 } }],
  ["cache {\ndisable denial\ndisable success other.test\n}", { success: { isKept: true }, denial: { isKept: false } }],
])("caches a forwarded response as %j says", (line, caching) => {
  expect(ask(corefileOf(line), "far.test")).toMatchObject({ caching });
});

it.each([
  ["rewrite name regex a.test {1}.b.test", "uses more groups"],
  ["rewrite name suffix .a .b answer auto answer name b a", "excludes answer name"],
])("rejects %j, as CoreDNS does", (line, text) => expect(() => ask(corefileOf(line), "a.test")).toThrow(text));

describe("multicluster", () => {
  const text = (zones: string) => `.:53 {\nkubernetes cluster.local ${zones} {\nmulticluster clusterset.local\n}\n}`;
  const imported: ClusterView = {
    ...view,
    service: (_, name) => ({ web: { spec: { clusterIPs: ["10.96.0.9"], ports } }, db: { spec: { clusterIP: "None" } } })[name],
    clusterOf: () => "west",
  };

  it.each([
    ["web.default.svc.cluster.local", "A", "NOERROR, web.default.svc.cluster.local 5 10.96.0.7"],
    ["web.default.svc.clusterset.local", "A", "NOERROR, web.default.svc.clusterset.local 5 10.96.0.9"],
    ["db.default.svc.clusterset.local", "A", "NOERROR, db.default.svc.clusterset.local 5 10.244.0.2"],
    ["10-244-0-2.west.db.default.svc.clusterset.local", "A", expect.stringMatching(/^NOERROR, .* 10.244.0.2$/)],
    ["10-244-0-2.east.db.default.svc.clusterset.local", "A", "NXDOMAIN"],
    ["10-244-0-2.db.default.svc.clusterset.local", "A", "NXDOMAIN"],
    ["_dns._udp.web.default.svc.clusterset.local", "SRV", expect.stringMatching(/^NOERROR, _dns/)],
    ["alias.default.svc.clusterset.local", "A", "NXDOMAIN"],
  ])("answers %s", (name, type, expected) => {
    const { blocks, refused } = parseCorefile(text("clusterset.local"), "cluster.local");
    const cluster = (question: { name: string; type: string }, zone?: string) =>
      answerQuestion(question, zone ? imported : view, zone?.slice(0, -1) ?? "cluster.local", 1);
    expect([summary(resolve({ name, type }, { blocks, cluster })), refused]).toEqual([expected, []]);
  });

  it("needs its zone among those of the plugin", () => expect(() => parseCorefile(text(""), "cluster.local")).toThrow("must be a zone"));
});
