import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import { type Decision, decide, type Incoming } from "../decide.js";
import { RouteTable } from "../route-table.js";
import { type IngressPlan, planIngresses } from "./plan-ingresses.js";

interface Shape {
  /** Names without a prefix are ingress-nginx's. */
  readonly annotations?: Readonly<Record<string, string>>;
  readonly className?: string;
  readonly path?: string;
  readonly pathType?: networkingv1.HTTPIngressPath["pathType"];
  readonly hasTLS?: boolean;
}

/** For the host a.test, to a Service of its own name. */
function ingress(name: string, shape: Shape = {}): networkingv1.Ingress {
  const { annotations = {}, className = "nginx", path = "/", pathType = "ImplementationSpecific", hasTLS = false } = shape;
  const keyed = Object.entries(annotations).map(([key, value]) => [key.includes("/") ? key : `nginx.ingress.kubernetes.io/${key}`, value]);
  return {
    metadata: { namespace: "shop", name, annotations: Object.fromEntries(keyed) as Record<string, string> },
    spec: {
      ...(className !== "" && { ingressClassName: className }),
      tls: hasTLS ? [{ hosts: ["a.test"], secretName: "tls" }] : [],
      rules: [{ host: "a.test", http: { paths: [{ path, pathType, backend: { service: { name, port: { number: 80 } } } }] } }],
    },
  };
}

const ingressClass = (name: string, controller: string): networkingv1.IngressClass => ({ metadata: { name }, spec: { controller } });

const services: Readonly<Record<string, corev1.Service>> = {
  sticky: {
    metadata: { annotations: { "traefik.ingress.kubernetes.io/service.sticky.cookie": "true" } },
    spec: { sessionAffinity: "ClientIP" },
  },
};

const plan = (ingresses: networkingv1.Ingress[], classes: networkingv1.IngressClass[] = []): IngressPlan =>
  planIngresses({
    ingresses,
    ingressClasses: [ingressClass("lenj", "lenj.dev/ingress"), ...classes],
    address: "10.200.0.80",
    service: (_, name) => services[name],
    secretData: (_, name) => (name === "users" ? { auth: "ada:{PLAIN}secret\n" } : undefined),
    certificateProblem: () => undefined,
  });

function decision(ingresses: networkingv1.Ingress[], target: string, more: Partial<Incoming> = {}, random = 0.5): Decision {
  const site = { ports: new Map(), certificates: [], routes: new RouteTable(plan(ingresses).routes) };
  const incoming: Incoming = {
    port: 80,
    scheme: "http",
    serverName: "",
    clientAddress: "10.1.2.3",
    host: "a.test",
    method: "GET",
    target,
    headers: {},
  };
  return decide({ ...incoming, ...more }, { site, random: () => random, forwardedPorts: [9080, 9443], hasEndpoint: () => false });
}

/** "SERVICE PATH", or the proxy's own status with its Location. */
function result(...input: Parameters<typeof decision>): string {
  const { outcome } = decision(...input);
  return "backend" in outcome
    ? `${outcome.backend.target.service} ${outcome.path}`
    : `${outcome.statusCode} ${outcome.headers?.["location"] ?? ""}`.trim();
}

const reasons = (...ingresses: networkingv1.Ingress[]): string[] => plan(ingresses).warnings.map(({ reason }) => reason);
const secure = { port: 443, scheme: "https" } as const;

describe("classes", () => {
  it.each(["nginx", "traefik"])("%s is served until an IngressClass of that name exists", (className) => {
    for (const one of [
      ingress("web", { className }),
      ingress("web", { className: "", annotations: { "kubernetes.io/ingress.class": className } }),
    ]) {
      expect([result([one], "/"), reasons(one)]).toEqual(["web /", []]);
      const status = { loadBalancer: { ingress: [{ ip: "10.200.0.80" }, { ip: "10.200.64.1" }] } };
      expect(plan([{ ...one, status }], [ingressClass(className, "example.com/other")])).toMatchObject({
        routes: [],
        warnings: [],
        statuses: [{ status: { loadBalancer: { ingress: [{ ip: "10.200.64.1" }] } } }],
      });
    }
  });

  it("the status of another controller's Ingress is left alone", () =>
    expect(plan([ingress("web", { className: "other" })], [ingressClass("other", "example.com/other")]).statuses).toEqual([]));

  it.each(["alb", ""])("the class %j, which nobody serves, gets a warning", (className) =>
    expect([result([ingress("web", { className })], "/"), reasons(ingress("web", { className }))]).toEqual([
      "404",
      ["UnknownIngressClass"],
    ]),
  );

  it("only class nginx has ingress-nginx's defaults", () => {
    const upload = { ...secure, headers: { "content-length": String(2 ** 20 + 1) } };
    const of = (className: string): string[] =>
      [{}, upload].map((more) => result([ingress("web", { className, hasTLS: true })], "/", more));
    expect([of("nginx"), of("lenj"), of("traefik")]).toEqual([
      ["308 https://a.test/", "413"],
      ["web /", "web /"],
      ["web /", "web /"],
    ]);
  });
});

describe("paths", () => {
  it.each<[Shape, string, string]>([
    [{ path: "/api(/|$)(.*)", annotations: { "rewrite-target": "/$2" } }, "/api/x%20y?q=1", "web /x%20y?q=1"],
    [{ path: "/api(/|$)(.*)", annotations: { "rewrite-target": "/$2" }, className: "lenj" }, "/API", "web /"],
    [{ path: "/api(/|$)(.*)", annotations: { "rewrite-target": "/$2" } }, "/apiary", "404"],
    [{ path: "/p/(.*)", annotations: { "rewrite-target": "/public/$1" } }, "/p/%2e./secret", "400"],
    [{ path: "/u/(.+)", annotations: { "rewrite-target": "/user?id=$1" } }, "/u/7?q=1", "web /user?id=7&q=1"],
    [{ path: "/old", pathType: "Prefix", annotations: { "rewrite-target": "/" } }, "/old/x", "web /"],
    [{ path: "/", pathType: "Prefix", annotations: { "rewrite-target": "/" } }, "/style.css", "web /style.css"],
    [{ path: "/v1", pathType: "Exact", annotations: { "rewrite-target": "/" } }, "/v1/x", "404"],
    [{ path: "/v[0-9]+/", annotations: { "use-regex": "true" } }, "/v12/x", "web /v12/x"],
    [{ path: "/v[0-9]+/", annotations: { "use-regex": "true" } }, "/x/v12/", "404"],
    [{ path: "/*" }, "/any/thing", "web /any/thing"],
    [{ path: "/static/*", className: "lenj" }, "/static/a.js", "web /static/a.js"],
    [{ path: "/shop" }, "/shopping", "web /shopping"],
    [{ path: "/shop", className: "lenj" }, "/shopping", "404"],
    [{ path: "/shop", pathType: "Prefix" }, "/shopping", "404"],
  ])("%j leads %s to %s", (shape, target, expected) => expect(result([ingress("web", shape)], target)).toBe(expected));

  it("the longest path wins, and use-regex applies to the whole host", () => {
    const all = [
      ingress("root"),
      ingress("any", { path: "/a/.+" }),
      ingress("long", { path: "/a/b/[0-9]+", annotations: { "use-regex": "true" } }),
    ];
    expect(["/a/b/1", "/a/b/x", "/b"].map((target) => result(all, target))).toEqual(["long /a/b/1", "any /a/b/x", "root /b"]);
  });

  it("a regular expression that is not enabled, or not RE2, gets a warning", () =>
    expect(
      reasons(ingress("a", { path: "/a(.*)", className: "lenj" }), ingress("b", { path: "/(?!x)", annotations: { "use-regex": "true" } })),
    ).toEqual(["InvalidPath", "InvalidPath"]));
});

describe("redirects", () => {
  it.each<[Shape, string, Partial<Incoming>, string]>([
    [{ hasTLS: true }, "/x?q=1", { host: "a.test:9080" }, "308 https://a.test:9443/x?q=1"],
    [{ hasTLS: true }, "/x", secure, "web /x"],
    [{ hasTLS: true }, "/.well-known/acme-challenge/t", {}, "web /.well-known/acme-challenge/t"],
    [{ hasTLS: true, annotations: { "ssl-redirect": "false" } }, "/", {}, "web /"],
    [{ annotations: { "ssl-redirect": "true" } }, "/", {}, "web /"],
    [{ className: "lenj", annotations: { "force-ssl-redirect": "true" } }, "/", {}, "308 https://a.test/"],
    [{ path: "/app", annotations: { "app-root": "/app" } }, "/", {}, "302 http://a.test/app"],
    [{ annotations: { "permanent-redirect": "https://b.test$request_uri" } }, "/x?q=1", {}, "301 https://b.test/x?q=1"],
    [{ annotations: { "permanent-redirect": "https://b.test", "permanent-redirect-code": "308" } }, "/x", {}, "308 https://b.test"],
    [{ annotations: { "temporal-redirect": "https://b.test" } }, "/x", {}, "302 https://b.test"],
    [{ className: "traefik", annotations: { "traefik.ingress.kubernetes.io/router.entrypoints": "websecure" } }, "/", {}, "404"],
    [{ className: "traefik", annotations: { "whitelist-source-range": "192.0.2.1/32" } }, "/", {}, "web /"],
    [{ className: "traefik", annotations: { "traefik.ingress.kubernetes.io/router.tls": "true" } }, "/", secure, "web /"],
  ])("%j answers %s %j with %s", (shape, target, more, expected) => expect(result([ingress("web", shape)], target, more)).toBe(expected));
});

describe("restrictions", () => {
  it.each<[Record<string, string>, string]>([
    [{ "allowlist-source-range": "192.0.2.1, 10.1.0.0/16" }, "web /"],
    [{ "whitelist-source-range": "192.0.2.0/24,::/0" }, "403"],
    [{ "denylist-source-range": "10.1.2.3", "allowlist-source-range": "0.0.0.0/0" }, "403"],
  ])("%j answers 10.1.2.3 with %s", (annotations, expected) => expect(result([ingress("web", { annotations })], "/")).toBe(expected));

  it.each<Record<string, string>>([
    { "auth-url": "https://auth.test" },
    { "auth-tls-verify-client": "on" },
    { "configuration-snippet": "deny all;" },
    { "enable-modsecurity": "true" },
    { "traefik.ingress.kubernetes.io/router.middlewares": "shop-auth@kubernetescrd" },
    { "traefik.ingress.kubernetes.io/router.entrypoints": "internal" },
    { "alb.ingress.kubernetes.io/inbound-cidrs": "10.0.0.0/8" },
    { "ingress.kubernetes.io/auth-type": "basic" },
    { "nginx.org/basic-auth-secret": "users" },
    { "allowlist-source-range": "10.0.0.0/33" },
    { "auth-type": "digest", "auth-secret": "users" },
    { "auth-type": "basic" },
    { "auth-type": "basic", "auth-secret": "missing" },
    { "auth-type": "basic", "auth-secret": "other/users" },
    { "limit-rps": "5" },
    { "limit-connections": "1" },
    { "upstream-hash-by": "$request_uri" },
    { "custom-http-errors": "404" },
    { "proxy-ssl-verify": "on" },
    { "proxy-next-upstream": "off" },
    { "of-a-later-version": "true" },
    { "backend-protocol": "FCGI" },
    { "rewrite-target": "/$host" },
    { "service-upstream": "true", affinity: "cookie" },
    { "konghq.com/strip-path": "true" },
    { "ingress.kubernetes.io/proxy-body-size": "1k" },
  ])("%j closes the route with a warning", (annotations) => {
    const closed = ingress("admin", { path: "/admin", annotations, className: "lenj" });
    expect([result([closed, ingress("web")], "/admin"), result([closed, ingress("web")], "/")]).toEqual(["503", "web /"]);
    expect(plan([closed]).warnings).toMatchObject([{ message: expect.stringContaining("closed (503)") }]);
  });

  it("client certificates on one Ingress close the whole host", () =>
    expect(result([ingress("admin", { path: "/admin", annotations: { "auth-tls-secret": "shop/ca" } }), ingress("web")], "/")).toBe("503"));

  it("a restricted path that cannot be compiled is closed, not left to an open route", () => {
    const annotations = { "use-regex": "true", "auth-type": "basic", "auth-secret": "users" };
    expect(result([ingress("admin", { path: "/admin/(?!public)", annotations }), ingress("web")], "/admin/x")).toBe("503");
  });

  it.each(["/admin", "//admin", "/x/../admin/", "/%61dmin", "/./admin%2Fx"])("%s needs the password of /admin", (target) => {
    const admin = ingress("admin", { path: "/admin", pathType: "Prefix", annotations: { "auth-type": "basic", "auth-secret": "users" } });
    expect([...(decision([admin, ingress("web")], target).basicAuth?.users.keys() ?? [])]).toEqual(["ada"]);
  });
});

it.each<Record<string, string>>([
  { "enable-modsecurity": "false", "limit-rps": "0", "custom-http-errors": "", "cert-manager.io/issuer": "ca" },
  { "proxy-buffer-size": "128k", "proxy-request-buffering": "off", "proxy-http-version": "1.1", "service-upstream": "true" },
  { "proxy-body-size": "0", "ingress.kubernetes.io/proxy-body-size": "0", "ingress.kubernetes.io/ssl-redirect": "true" },
])("%j, which changes no response, leaves the route open", (annotations) =>
  expect([result([ingress("web", { annotations })], "/"), reasons(ingress("web", { annotations }))]).toEqual(["web /", []]),
);

it("an invalid timeout gets a warning and the default, as in ingress-nginx", () => {
  const web = ingress("web", { annotations: { "proxy-read-timeout": "90s" } });
  expect([decision([web], "/").outcome, reasons(web)]).toMatchObject([{ action: { timeouts: { readMs: 60_000 } } }, ["InvalidAnnotation"]]);
});

it.each<[Shape, string]>([
  [{}, "sticky /"],
  [{ className: "traefik" }, "503"],
  [{ annotations: { "service-upstream": "true" } }, "503"],
])("the settings of a Service close a route with %j only if its controller would follow them", (shape, expected) =>
  expect(result([ingress("sticky", shape)], "/")).toBe(expected),
);

it("the parameters of a class close its routes", () => {
  const tuned = { metadata: { name: "tuned" }, spec: { controller: "lenj.dev/ingress", parameters: { kind: "Limits", name: "a" } } };
  expect(plan([ingress("web", { className: "tuned" })], [tuned]).routes[0]?.action.access?.closedBecause).toContain("spec.parameters");
});

describe("a canary", () => {
  const rule = { "canary-by-header": "X-Beta", "canary-by-cookie": "beta", "canary-weight": "30" };

  it.each<[Record<string, string>, Record<string, string>, number, string]>([
    [rule, {}, 0.29, "beta"],
    [rule, {}, 0.3, "web"],
    [rule, { "x-beta": "always", cookie: "beta=never" }, 0.9, "beta"],
    [rule, { "x-beta": "never" }, 0, "web"],
    [rule, { "x-beta": "maybe", cookie: "a=1; beta=always" }, 0.9, "beta"],
    [{ ...rule, "canary-by-header-value": "yes" }, { "x-beta": "yes" }, 0.9, "beta"],
    [{ ...rule, "canary-by-header-pattern": "^y" }, { "x-beta": "always" }, 0.9, "web"],
    [{ ...rule, "canary-weight-total": "1000" }, {}, 0.1, "web"],
  ])("with %j leads headers %j and chance %d to %s", (annotations, headers, random, expected) =>
    expect(result([ingress("beta", { annotations: { canary: "true", ...annotations } }), ingress("web")], "/", { headers }, random)).toBe(
      `${expected} /`,
    ),
  );

  it("without a main Ingress is not served", () => {
    const beta = ingress("beta", { annotations: { canary: "true" } });
    expect([result([beta], "/"), reasons(beta)]).toEqual(["404", ["InvalidCanary"]]);
  });
});

it.each([
  [undefined, "https://any.test", "*"],
  ["https://a.test, https://*.b.test", "https://x.b.test", "https://x.b.test"],
  ["https://*.b.test", "https://x.y.b.test", undefined],
  ["https://a.test", "http://a.test", undefined],
  ["https://a.test", "https://a.test:8443", undefined],
])("CORS for %s answers a preflight from %s with the origin %s", (origins, origin, expected) => {
  const annotations = { "enable-cors": "true", "cors-allow-origin": origins ?? "", "auth-type": "basic", "auth-secret": "users" };
  const preflight = { method: "OPTIONS", headers: { origin, "access-control-request-method": "PUT" } };
  const { outcome, basicAuth, responseChanges } = decision([ingress("web", { annotations })], "/", preflight);
  const allowed = responseChanges[0]?.set?.find(({ name }) => name === "access-control-allow-origin")?.value;
  expect({ outcome, basicAuth, allowed }).toMatchObject({ outcome: { statusCode: 204 }, basicAuth: undefined, allowed: expected });
});
