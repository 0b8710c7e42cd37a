// What a controller is put through: changes by a user, each of which it has to follow.
import type { TestServer } from "@lenj/apiserver/testing";
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { TestClusterOptions } from "../test-cluster.js";

export type Step = (server: TestServer) => Promise<unknown>;

export interface Scenario extends Pick<TestClusterOptions, "config" | "discover"> {
  /** After each step the cluster settles, and must then be as it is without a fault. */
  readonly steps: readonly Step[];
  /** A last change to the same objects, which shows that the controller still reacts. */
  readonly later: Step;
  /** Plays the other components while the cluster settles. */
  readonly others?: Step;
  /** The virtual time for each step. Default: enough for a request to time out and be retried. */
  readonly stepMs?: number;
  /** A fault that the controller reports as a final failure of the object, as upstream's does. It must still follow the later change. */
  readonly givesUpAfter?: string;
  /** Registered controllers that run beside it, without faults unless they share its account. */
  readonly beside?: readonly string[];
}

export const longAgo = "2020-01-01T00:00:00Z";
export const base64 = (text: string): string => Buffer.from(text).toString("base64");
export const pem = (label: string): string => `-----BEGIN ${label}-----\n${base64("text")}\n-----END ${label}-----\n`;
export const inDefault = (name: string, more: object = {}): object => ({ namespace: "default", name, ...more });

/** "namespace/name", or "name". */
function keyOf(name: string): { namespace?: string; name: string } {
  const [first = "", second] = name.split("/");
  return second === undefined ? { name } : { namespace: first, name: second };
}

/** Stores an object as it is, with its status. */
export const seed =
  (resource: GroupVersionResource, metadata: object, rest: object = {}): Step =>
  (server) =>
    server.seed(resource, { metadata, ...rest } as KubeObject);

export const patch =
  (resource: GroupVersionResource, name: string, body: object): Step =>
  (server) =>
    server.patch(resource, keyOf(name), { type: "merge", body }, "status" in body ? { subresource: "status" } : {});

export const remove =
  (resource: GroupVersionResource, name: string, propagationPolicy: "Background" | "Foreground" | "Orphan" = "Background"): Step =>
  (server) =>
    server.delete(resource, keyOf(name), { gracePeriodSeconds: 0, propagationPolicy });

export const all =
  (...steps: readonly Step[]): Step =>
  async (server) => {
    for (const step of steps) await step(server);
  };

export const containers = (image = "app:1"): corev1.Container[] => [{ name: "app", image }];
export const ready = (status = "True"): object => ({ conditions: [{ type: "Ready", status }] });
export const node = (name: string, rest: object = {}): Step => seed(resources.nodes, { name }, { status: ready(), ...rest });
export const pod = (name: string, metadata: object = {}, spec: object = {}, status: object = {}): Step =>
  seed(resources.pods, inDefault(name, metadata), {
    spec: { containers: containers(), ...spec },
    status: { phase: "Running", ...ready(), ...status },
  });

export const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" } as const;

export function define({ group, version, resource: plural }: GroupVersionResource, kind: string, scope: "Cluster" | "Namespaced"): Step {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: version, served: true, storage: true, schema, subresources: { status: {} } }];
  const metadata = { name: `${plural}.${group}`, annotations: { "api-approved.kubernetes.io": "unapproved, for a test" } };
  return (server) => server.create(definitions, { metadata, spec: { group, scope, names: { kind, plural }, versions } } as KubeObject);
}
