// Secrets that a completed Job would have created if it had really run.
//
// Charts such as ingress-nginx and kube-prometheus-stack generate their webhook's certificate in a hook Job (kube-webhook-certgen) and
// mount the resulting Secret. On a fake node that Job creates nothing, so the mount would wait forever. No placeholder object is
// created, because a later real run of the Job would keep it.
import type { corev1 } from "@lenj/proto/k8s";

const flag = "--secret-name=";

export class GeneratedSecrets {
  readonly #keys = new Set<string>();

  /** Remembers the names beyond the pod's life: Helm deletes a hook before it creates the pods that need the Secret. */
  onPod({ metadata, spec, status }: corev1.Pod): void {
    if (status?.phase !== "Succeeded") return;
    for (const { command = [], args = [] } of spec?.containers ?? [])
      for (const word of [...command, ...args])
        if (word.startsWith(flag)) this.#keys.add(`${metadata?.namespace}/${word.slice(flag.length)}`);
  }

  has(namespace: string | undefined, name: string | undefined): boolean {
    return this.#keys.has(`${namespace}/${name}`);
  }
}
