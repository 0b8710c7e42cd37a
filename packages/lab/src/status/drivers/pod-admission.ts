// Asks the api-server whether a pod could be created and bound. Neither request stores anything.
//
// Owns:  the dry run in flight, which a slow webhook can hold for longer than a status may take.
import { setTimeout } from "node:timers/promises";
import { type ApiClient, isApiError, resources } from "@lenj/client";
import type { authorizationv1, corev1 } from "@lenj/proto/k8s";
import { messageOf } from "../../api/errors.js";
import { probeMsMax } from "./probes.js";

export const schedulerUser = "system:kube-scheduler";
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
  #problem: string | undefined = "the dry run of a pod has no response yet: an admission webhook may be slow or unreachable";

  constructor(private readonly client: ApiClient) {}

  /** After the time of a probe, the previous result stands. */
  async observeCreation(): Promise<string | undefined> {
    this.#dryRun ??= this.client
      .create(resources.pods, probePod, { dryRun: true, signal: AbortSignal.timeout(dryRunMsMax) })
      .then(
        () => undefined,
        (error: unknown) => (isDenial(error) ? undefined : `no pod can be created in the namespace default: ${messageOf(error)}`),
      )
      .then((problem) => ([this.#problem, this.#dryRun] = [problem, undefined]));
    await Promise.race([this.#dryRun, setTimeout(probeMsMax, undefined, { ref: false })]);
    return this.#problem;
  }

  /** A scheduler without this permission is healthy and holds its Lease. */
  async observeBinding(): Promise<string | undefined> {
    const resourceAttributes = { namespace: "default", verb: "create", resource: "pods", subresource: "binding" };
    const spec = { user: schedulerUser, groups: ["system:authenticated"], resourceAttributes };
    try {
      const { status } = await this.client.create<authorizationv1.SubjectAccessReview>(
        resources.subjectAccessReviews,
        { apiVersion: "authorization.k8s.io/v1", kind: "SubjectAccessReview", spec },
        { signal: AbortSignal.timeout(probeMsMax) },
      );
      return status?.allowed === true ? undefined : `${schedulerUser} may not bind pods: check its ClusterRole and ClusterRoleBinding`;
    } catch (error) {
      return `cannot check that ${schedulerUser} may bind pods: ${messageOf(error)}`;
    }
  }
}

/** A policy or a quota that rejects this pod works as its author wants, and may admit another. */
const isDenial = (error: unknown): boolean =>
  isApiError(error) && ([400, 403, 422].includes(error.code) || / denied (the )?request/.test(error.message));
