// Asks the api-server whether a pod could be created, and whether components have their permissions. No request stores anything.
//
// Owns:  the dry run in flight, which a slow webhook can hold for longer than a status may take.
import { setTimeout } from "node:timers/promises";
import { type ApiClient, isApiError, resources } from "@lenj/client";
import type { authorizationv1, corev1 } from "@lenj/proto/k8s";
import { messageOf } from "../../api/errors.js";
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

/** Each method returns the problem, or undefined. */
export class AdmissionObserver {
  #dryRun: Promise<unknown> | undefined;
  #last: { readonly problem: string | undefined; readonly expiresAtMs: number } | undefined;

  constructor(private readonly client: ApiClient) {}

  /** After the time of a probe, the previous result stands if it is recent, so that a slow webhook does not make a polled status flap. */
  async observeCreation(): Promise<string | undefined> {
    this.#dryRun ??= this.#executeDryRun();
    await Promise.race([this.#dryRun, setTimeout(probeMsMax, undefined, { ref: false })]);
    return this.#last !== undefined && performance.now() < this.#last.expiresAtMs ? this.#last.problem : dryRunPendingText;
  }

  async #executeDryRun(): Promise<void> {
    const startedAtMs = performance.now();
    const problem = await this.client.create(resources.pods, probePod, { dryRun: true, signal: AbortSignal.timeout(dryRunMsMax) }).then(
      () => undefined,
      (error: unknown) => (isDenial(error) ? undefined : `no pod can be created in the namespace default: ${messageOf(error)}`),
    );
    const nowMs = performance.now();
    this.#last = { problem, expiresAtMs: nowMs + (nowMs - startedAtMs) + probeMsMax };
    this.#dryRun = undefined;
  }

  /** A component without its permission is healthy and holds its Lease. */
  async observePermission({ user, action, attributes }: Permission): Promise<string | undefined> {
    const spec = { user, groups: ["system:authenticated"], resourceAttributes: { namespace: "default", ...attributes } };
    try {
      const { status } = await this.client.create<authorizationv1.SubjectAccessReview>(
        resources.subjectAccessReviews,
        { apiVersion: "authorization.k8s.io/v1", kind: "SubjectAccessReview", spec },
        { signal: AbortSignal.timeout(probeMsMax) },
      );
      return status?.allowed === true ? undefined : `${user} may not ${action}: check its ClusterRole and ClusterRoleBinding`;
    } catch (error) {
      return `cannot check that ${user} may ${action}: ${messageOf(error)}`;
    }
  }
}

/** A policy or a quota that rejects this pod works as its author wants, and may admit another. */
const isDenial = (error: unknown): boolean =>
  isApiError(error) && ([400, 403, 422].includes(error.code) || / denied (the )?request/.test(error.message));
