// The ingress proxy as a lab wires it: its permissions, the host's ports, cluster DNS, and the addresses of Gateways.
import { readFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab, repository } from "./lab.js";

const namespace = "traffic-ingress";
const crds = `${repository}examples/gateway-api.yaml`;
const rule = (host: string, service: string): string =>
  `{ host: ${host}, http: { paths: [{ path: "/api(/|$)(.*)", pathType: ImplementationSpecific, backend: { service: { name: ${service}, port: { number: 8080 } } } }] } }`;
const manifest = `
apiVersion: v1
kind: Pod
metadata: { name: web, labels: { app: web } }
spec: { hostname: one, subdomain: web, terminationGracePeriodSeconds: 1, containers: [{ name: web, image: "lenj.local/web:1" }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { clusterIP: None, selector: { app: web }, ports: [{ port: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: alias }
spec: { type: ExternalName, externalName: one.web.${namespace}.svc.cluster.local }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: tutorial
  annotations: { nginx.ingress.kubernetes.io/rewrite-target: /$2, nginx.ingress.kubernetes.io/proxy-read-timeout: 5s }
spec:
  ingressClassName: nginx
  tls: [{ hosts: [secure.localhost] }]
  rules: [${rule("alias.localhost", "alias")}, ${rule("secure.localhost", "web")}]
`;
const gateway = (name: string): string => `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: ${name} }
spec: { gatewayClassName: lenj, listeners: [{ name: web, port: 80, protocol: HTTP }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: ${name} }
spec:
  parentRefs: [{ name: ${name} }]
  rules: [{ matches: [{ path: { value: /which } }], filters: [{ type: RequestRedirect, requestRedirect: { hostname: ${name}.test } }] }]
`;
const printLocation = `fetch(process.argv[1], { redirect: "manual" }).then(({ headers }) => console.log(headers.get("location")))`;

describeLab("the ingress proxy of a lab", () => {
  let lab: Lab;
  const kubectl = (...args: string[]): Promise<string> => lab.must(["-n", namespace, ...args]);

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
    await lab.apply(manifest, "-n", namespace);
    await kubectl("wait", "--for=condition=Ready", "pod/web", "--timeout=90s");
  }, 180_000);

  afterAll(async () => {
    await lab?.must(["delete", "--ignore-not-found", "-f", crds]);
    await lab?.must(["delete", "namespace", namespace, "--wait=false"]);
  }, 120_000);

  it("serves an Ingress of class nginx: a rewritten path to an ExternalName, a redirect to the host's HTTPS port, and a warning", async () => {
    const [port, securePort] = (JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8")) as { ports: { ingress: number[] } }).ports
      .ingress;
    const send = (host: string): Promise<IncomingMessage | undefined> =>
      new Promise((done) => {
        const options = { host: "127.0.0.1", port, path: "/api/json", headers: { host: `${host}:${port}` }, agent: false };
        get(options, (message) => done(message.resume())).on("error", () => done(undefined));
      });
    await eventually("the pod's /json", async () => (await send("alias.localhost"))?.headers["content-type"]?.includes("json"), 120_000);
    expect((await send("secure.localhost"))?.headers.location).toBe(`https://secure.localhost:${securePort}/api/json`);
    await eventually("the warning", async () =>
      /Warning +InvalidAnnotation .*proxy-read-timeout/.test(await kubectl("describe", "ingress", "tutorial")),
    );
  }, 240_000);

  it("gives each Gateway an address that pods reach", async () => {
    // Another test may have left these CRDs terminating.
    await eventually("the Gateways to be created", async () => {
      await lab.must(["apply", "-f", crds]);
      return (await lab.kubectl(["-n", namespace, "apply", "-f", "-"], { input: `${gateway("one")}---${gateway("two")}` })).code === 0;
    });
    for (const name of ["one", "two"]) {
      const address = await eventually(
        "its address",
        async () => (await kubectl("get", "gateway", name, "-o", "jsonpath={.status.addresses[0].value}")) || false,
      );
      const location = (): Promise<string> => kubectl("exec", "web", "--", "node", "-e", printLocation, `http://${address}/which`);
      await eventually(`the route of ${name}`, async () => (await location()) === `http://${name}.test/which\n`);
    }
  }, 240_000);
});
