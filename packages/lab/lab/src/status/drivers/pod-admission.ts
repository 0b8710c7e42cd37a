// Asks the api-server whether the writes that start a pod would be admitted, and whether components have their permissions. No request stores anything.
//
// Owns:  the dry runs in flight, which a slow webhook can hold for longer than a status may take.

import { setTimeout } from "node:timers/promises";
import { messageOf } from "@lenj/base";
import { type ApiClient, isApiError, isConflict, isNotFound, resources } from "@lenj/client";
import type { authorizationv1, corev1, discoveryv1 } from "@lenj/proto/k8s";
import { dryRunPendingText } from "../pod-obstacles.js";
import { probeMsMax } from "./probes.js";

/** What a component must be allowed to do for a pod to run and reach a Service. */
export interface Permission {
  readonly user: string;
  readonly action: string;
  readonly attributes: authorizationv1.ResourceAttributes;
}

export const bindPods: Permission = {
  user: "system:kube-scheduler",
  action: "bind pods",
  attributes: { verb: "create", resource: "pods", subresource: "binding" },
};

export const createEndpointSlices: Permission = {
  user: "system:serviceaccount:kube-system:endpointslice-controller",
  action: "create EndpointSlices",
  attributes: { verb: "create", group: "discovery.k8s.io", resource: "endpointslices" },
};

const watchersByKind = { dns: "system:serviceaccount:kube-system:coredns", proxy: "system:kube-proxy" };

/** A DNS server or a proxy that cannot watch keeps serving what it last saw. */
export const watchPermissionsOf = (kinds: readonly string[]): Permission[] =>
  Object.entries(watchersByKind)
    .filter(([kind]) => kinds.includes(kind))
    .flatMap(([, user]) => [
      { user, action: "watch Services", attributes: { namespace: "", verb: "watch", resource: "services" } },
      {
        user,
        action: "watch EndpointSlices",
        attributes: { namespace: "", verb: "watch", group: "discovery.k8s.io", resource: "endpointslices" },
      },
    ]);

/** A webhook may take 30 s. */
const dryRunMsMax = 35_000;

/** It passes the restricted Pod Security level, which is checked before validating webhooks are called. */
const probePod: corev1.Pod = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { generateName: "lenj-readiness-", namespace: "default" },
  spec: {
    securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    containers: [
      { name: "pause", image: "lenj.local/pause:1", securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } } },
    ],
  },
};

const probeSlice: discoveryv1.EndpointSlice = {
  apiVersion: "discovery.k8s.io/v1",
  kind: "EndpointSlice",
  metadata: { generateName: "lenj-readiness-", namespace: "default" },
  addressType: "IPv4",
  endpoints: [],
};

interface Write {
  /** What it means if the request fails. */
  readonly effect: string;
  /** A policy may deny Lenj's own pod and EndpointSlice on purpose. It has less reason to deny this request. */
  readonly reportsDenial?: true;
  send(client: ApiClient, options: { readonly dryRun: true; readonly signal: AbortSignal }): Promise<unknown>;
}

const noChange = { type: "merge", body: {} } as const;
const probeName = { namespace: "default", name: "lenj-readiness" };

/** The writes between `kubectl run` and a pod that a Service reaches. Admission sees an update only if its object exists. */
const writes: readonly Write[] = [
  { effect: "no pod can be created in the namespace default", send: (client, options) => client.create(resources.pods, probePod, options) },
  {
    effect: "no pod can be bound to a node",
    reportsDenial: true,
    send: (client, options) => {
      const binding: corev1.Binding = { apiVersion: "v1", kind: "Binding", metadata: probeName, target: { kind: "Node", name: "node-1" } };
      return client.create(resources.pods, binding, { ...options, ...probeName, subresource: "binding" });
    },
  },
  {
    effect: "no pod can get its service account token",
    send: (client, options) => {
      const request = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: { audiences: ["lenj-readiness"] } };
      return client.create(resources.serviceAccounts, request, { ...options, namespace: "default", name: "default", subresource: "token" });
    },
  },
  {
    effect: "kubelets cannot update the status of pods",
    reportsDenial: true,
    send: async (client, options) => {
      const selection = { fieldSelector: "metadata.namespace!=kube-system", limit: 1, signal: options.signal };
      const { namespace = "", name } = (await client.list<corev1.Pod>(resources.pods, selection)).items[0]?.metadata ?? {};
      return name && client.patch(resources.pods, { namespace, name }, noChange, { ...options, subresource: "status" });
    },
  },
  { effect: "Services cannot get endpoints", send: (client, options) => client.create(resources.endpointSlices, probeSlice, options) },
  {
    effect: "the endpoints of Services cannot change",
    send: (client, options) => client.patch(resources.endpointSlices, { namespace: "default", name: "kubernetes" }, noChange, options),
  },
];

export interface AdmissionProblem {
  readonly text: string;
  /** A policy denied Lenj's request. It may admit the same from a component. */
  readonly isDenial: boolean;
}

/** Each method returns the problem, or undefined. */
export class AdmissionObserver {
  #dryRuns: Promise<unknown> | undefined;
  #last: { readonly problem: AdmissionProblem | undefined; readonly expiresAtMs: number } | undefined;

  constructor(
    private readonly client: ApiClient,
    private readonly timeoutMs: () => number = () => probeMsMax,
  ) {}

  /** After the time of a probe, the previous result stands if it is recent, so that a slow webhook does not make a polled status flap. */
  async observeWrites(): Promise<AdmissionProblem | undefined> {
    this.#dryRuns ??= this.#executeDryRuns();
    await Promise.race([this.#dryRuns, setTimeout(this.timeoutMs(), undefined, { ref: false })]);
    const isRecent = this.#last !== undefined && performance.now() < this.#last.expiresAtMs;
    return isRecent ? this.#last?.problem : { text: dryRunPendingText, isDenial: false };
  }

  async #executeDryRuns(): Promise<void> {
    const startedAtMs = performance.now();
    const problems = (await Promise.all(writes.map((write) => this.#executeDryRun(write)))).filter((problem) => problem !== undefined);
    const nowMs = performance.now();
    const problem = problems.find(({ isDenial }) => !isDenial) ?? problems[0];
    this.#last = { problem, expiresAtMs: nowMs + (nowMs - startedAtMs) + probeMsMax };
    this.#dryRuns = undefined;
  }

  async #executeDryRun({ effect, reportsDenial, send }: Write): Promise<AdmissionProblem | undefined> {
    try {
      await send(this.client, { dryRun: true, signal: AbortSignal.timeout(dryRunMsMax) });
      return undefined;
    } catch (error) {
      if (isDenial(error))
        return reportsDenial && { text: `a dry run was denied, so possibly ${effect}: ${messageOf(error)}`, isDenial: true };
      // The binding's pod does not exist, which the api-server notices after admission.
      return isNotFound(error) || isConflict(error) ? undefined : { text: `${effect}: ${messageOf(error)}`, isDenial: false };
    }
  }

  /** A component without its permission is healthy and holds its Lease. */
  async observePermission({ user, action, attributes }: Permission): Promise<string | undefined> {
    const spec = { user, groups: ["system:authenticated"], resourceAttributes: { namespace: "default", ...attributes } };
    try {
      const { status } = await this.client.create<authorizationv1.SubjectAccessReview>(
        resources.subjectAccessReviews,
        { apiVersion: "authorization.k8s.io/v1", kind: "SubjectAccessReview", spec },
        { signal: AbortSignal.timeout(this.timeoutMs()) },
      );
      return status?.allowed === true ? undefined : `${user} may not ${action}: check its ClusterRole and ClusterRoleBinding`;
    } catch (error) {
      return `cannot check that ${user} may ${action}: ${messageOf(error)}`;
    }
  }
}

const isDenial = (error: unknown): boolean =>
  isApiError(error) && ([400, 403, 422].includes(error.code) || / denied (the )?request/.test(error.message));
