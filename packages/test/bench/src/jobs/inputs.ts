// The files that the whole jobs read.
import { randomBytes } from "node:crypto";
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { digestOf } from "@lenj/runtime/testing";
import { entrypointLayer, LargeImage, manifestType, storeImage } from "../images/large-image.js";

export const sleeper = { name: "main", image: "lenj.local/web:1", command: ["sh", "-c", "trap exit TERM; sleep 9999 & wait"] };

export function deployment(name: string, replicas: number): object {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers: [sleeper] } };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name }, spec: { replicas, selector: { matchLabels: labels }, template } };
}

export const documents = (objects: readonly object[]): string => objects.map((one) => `---\n${JSON.stringify(one)}\n`).join("");

/** Each component has a Deployment of one pod, a Service, an account with its Role, a Secret and five ConfigMaps of 20 kB. */
export function writeChart(directory: string, components: number): void {
  mkdirSync(`${directory}/templates`, { recursive: true });
  writeFileSync(`${directory}/Chart.yaml`, JSON.stringify({ apiVersion: "v2", name: "large", version: "1.0.0" }));
  const rbac = "rbac.authorization.k8s.io";
  for (let at = 0; at < components; at++) {
    const name = `component-${at}`;
    const object = (apiVersion: string, kind: string, rest: object): object => ({ apiVersion, kind, metadata: { name }, ...rest });
    const settings = [0, 1, 2, 3, 4].map((n) =>
      object("v1", "ConfigMap", { metadata: { name: `${name}-${n}` }, data: { rules: `rule ${n} of ${name}\n`.repeat(1_000) } }),
    );
    const objects = [
      deployment(name, 1),
      object("v1", "Service", { spec: { selector: { app: name }, ports: [{ port: 80 }] } }),
      object("v1", "ServiceAccount", {}),
      object("v1", "Secret", { stringData: { password: name } }),
      object(`${rbac}/v1`, "Role", { rules: [{ apiGroups: [""], resources: ["configmaps"], verbs: ["get"] }] }),
      object(`${rbac}/v1`, "RoleBinding", {
        roleRef: { apiGroup: rbac, kind: "Role", name },
        subjects: [{ kind: "ServiceAccount", name }],
      }),
    ];
    writeFileSync(`${directory}/templates/${name}.yaml`, documents([...objects, ...settings]));
  }
}

/** Definitions of about 40 kB, twenty to a group, as a cloud provider's are. */
export function writeDefinitions(file: string, count: number): void {
  const fields = (at: number, size: number, schema: (n: number) => object): object => ({
    type: "object",
    properties: Object.fromEntries(Array.from({ length: size }, (_, n) => [`field${at}x${n}`, schema(n)])),
  });
  const leaf = (n: number): object => ({ type: n % 3 === 0 ? "integer" : "string", description: `What setting ${n} does. `.repeat(6) });
  const definitions = Array.from({ length: count }, (_, at) => {
    const [group, plural] = [`service${Math.floor(at / 20)}.bench.example`, `things${at}`];
    const openAPIV3Schema = { type: "object", properties: { spec: fields(at, 12, () => fields(at, 20, leaf)) } };
    const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema } }];
    return {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: `${plural}.${group}` },
      spec: { group, scope: "Namespaced", names: { plural, kind: `Thing${at}` }, versions },
    };
  });
  writeFileSync(file, documents(definitions));
}

export function writeRandom(file: string, megabytes: number): void {
  for (let at = 0; at < megabytes; at++) appendFileSync(file, randomBytes(1e6));
}

/** An OCI layout. */
export async function writeImage(directory: string, megabytes: number): Promise<void> {
  mkdirSync(`${directory}/blobs/sha256`, { recursive: true });
  const write = async (blob: Buffer, digest: string): Promise<void> =>
    writeFileSync(`${directory}/blobs/${digest.replace(":", "/")}`, blob);
  const manifest = await storeImage([await entrypointLayer(), ...(await new LargeImage().baseLayers(megabytes * 1e6))], write);
  const descriptor = { mediaType: manifestType, digest: digestOf(manifest), size: manifest.length };
  await write(manifest, descriptor.digest);
  writeFileSync(`${directory}/index.json`, JSON.stringify({ schemaVersion: 2, manifests: [descriptor] }));
  writeFileSync(`${directory}/oci-layout`, JSON.stringify({ imageLayoutVersion: "1.0.0" }));
}
