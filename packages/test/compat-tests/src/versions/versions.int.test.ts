// One API server after another on the same etcd, each emulating the next release.
import { kubernetesReleases } from "@lenj/base";
import { createAuthority } from "@lenj/component-base/pki";
import type { Send } from "../api-differential/play.js";
import { Servers } from "../api-differential/servers.js";
import { explained } from "./explained.js";
import { readFacts } from "./facts.js";
import { documentsOf, recordedFacts } from "./recording.js";

const servers = new Servers();
afterAll(() => servers.close());

const pods = "/api/v1/namespaces/default/pods";
const migrations = "/apis/storagemigration.k8s.io/v1beta1/storageversionmigrations";
const containers = [{ name: "a", image: "a" }];
/** The specs that earlier releases stored, by pod name. */
const stored = new Map<string, object>();

describe.each(kubernetesReleases)("Kubernetes %s", (release) => {
  let send: Send;
  const get = (url: string): ReturnType<Send> => send({ method: "GET", url, contentType: "", body: "" });
  const post = (url: string, object: object): ReturnType<Send> =>
    send({ method: "POST", url: `${url}?fieldValidation=Strict`, contentType: "application/json", body: JSON.stringify(object) });
  beforeAll(async () => {
    send = await servers.startLenj(`--emulated-version=${release}`);
  }, 120_000);
  afterAll(() => servers.stopLast());

  it("reports its version", async () => {
    expect(JSON.parse((await get("/version")).body)).toMatchObject({ major: "1", minor: release.slice(2), gitVersion: `v${release}.0` });
  });

  it("has upstream's discovery and OpenAPI, apart from the explained differences", async () => {
    const [ours, theirs] = [await readFacts(documentsOf(send)), recordedFacts(release)];
    const differences = [
      ...[...ours].filter((fact) => !theirs.has(fact)).map((fact) => `lenj ${fact}`),
      ...[...theirs].filter((fact) => !ours.has(fact)).map((fact) => `upstream ${fact}`),
    ];
    const patterns = explained.filter(([releases]) => releases.test(release)).map(([, pattern]) => pattern);
    expect(differences.filter((line) => !patterns.some((pattern) => pattern.test(line)))).toEqual([]);
    expect(patterns.filter((pattern) => !differences.some((line) => pattern.test(line)))).toEqual([]);
    expect(theirs.size).toBeGreaterThan(2_500);
  }, 60_000);

  it("rejects a field before it exists, drops it while it is alpha, and then stores it", async () => {
    const { code, body } = await post(pods, { metadata: { name: `field-${release}` }, spec: { containers, hostnameOverride: "h" } });
    if (release === "1.33") expect([code, body]).toEqual([400, expect.stringContaining('unknown field \\"spec.hostnameOverride\\"')]);
    else expect([code, JSON.parse(body).spec.hostnameOverride]).toEqual([201, release === "1.34" ? undefined : "h"]);
  });

  it("warns of what the release deprecates", async () => {
    expect((await get("/api/v1/endpoints")).warnings).toEqual([expect.stringContaining("deprecated in v1.33+")]);
    const { code, warnings } = await get(migrations);
    expect(code).toBe(release < "1.37" ? 404 : 200);
    expect(warnings).toEqual(release === "1.37" ? [expect.stringContaining("deprecated in v1.37+")] : []);
  });

  it("keeps the objects of earlier releases", async () => {
    const name = `kept-${release}`;
    stored.set(name, JSON.parse((await post(pods, { metadata: { name }, spec: { containers } })).body).spec);
    for (const [one, spec] of stored) expect(JSON.parse((await get(`${pods}/${one}`)).body)).toMatchObject({ spec });
  });

  if (release !== "1.37") return;

  it("stores and validates its new kinds", async () => {
    const spec = { resource: { group: "", resource: "secrets" } };
    expect((await post(migrations.replace("v1beta1", "v1"), { metadata: { name: "a" }, spec })).code).toBe(201);
    expect(JSON.parse((await get(`${migrations}/a`)).body)).toMatchObject({ apiVersion: "storagemigration.k8s.io/v1beta1", spec });

    const rule = (effect: string): ReturnType<Send> =>
      post("/apis/resource.k8s.io/v1/devicetaintrules", { metadata: { name: "a" }, spec: { taint: { key: "k", effect } } });
    expect((await rule("Other")).code).toBe(422);
    expect(await rule("NoSchedule")).toMatchObject({ code: 201, warnings: [expect.stringContaining("no controller acts on")] });

    const { cert } = await createAuthority({ commonName: "ca", validDays: 1, nowMs: Date.now() });
    const bundle = async (name: string, trustBundle: string): Promise<number> => {
      const object = { metadata: { name }, spec: { signerName: "example.com/a", trustBundle } };
      return (await post("/apis/certificates.k8s.io/v1/clustertrustbundles", object)).code;
    };
    const name = "example.com:a:b";
    const refused = [await bundle("b", cert), await bundle(name, "text"), await bundle(name, `${cert}\n${cert}`)];
    expect([...refused, await bundle(name, cert)]).toEqual([422, 422, 422, 201]);
  });
});
