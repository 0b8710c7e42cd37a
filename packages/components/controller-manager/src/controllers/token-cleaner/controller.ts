// Deletes bootstrap tokens when they have expired. Source: pkg/controller/bootstrap/tokencleaner.go.
import { resources } from "@lenj/client";
import { defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { parseTime } from "../../core/time.js";

const TOKEN_TYPE = "bootstrap.kubernetes.io/token";

export function createTokenCleaner(context: ControllerContext): Controller {
  const secrets = context.informers.informer<corev1.Secret>(resources.secrets);
  const isToken = (secret: corev1.Secret | undefined): boolean =>
    secret?.type === TOKEN_TYPE && secret.metadata?.namespace === "kube-system";
  return defineController(context, {
    apiVersion: "v1",
    kind: "Secret",
    name: "token_cleaner",
    component: "token-cleaner",
    resource: resources.secrets,
    watches: [watch(secrets, itself, { predicate: (_, after) => isToken(after) })],
    observe: (name) => {
      const object = secrets.lister.getByKey(name);
      return object === undefined || !isToken(object) ? undefined : { object, nowMs: context.clock.wallMs() };
    },
    plan: planTokenExpiry,
  });
}

export function planTokenExpiry({ object, nowMs }: { readonly object: corev1.Secret; readonly nowMs: number }): Plan {
  const encoded = object.data?.["expiration"];
  if (!encoded) return {};
  const text = new TextDecoder().decode(Uint8Array.from(atob(encoded), (letter) => letter.charCodeAt(0)));
  const leftMs = (parseTime(text) ?? Number.NaN) - nowMs;
  if (leftMs > 0) return { requeueAfterMs: leftMs };
  // What cannot be read counts as expired: it lets nobody in either.
  return { actions: [{ verb: "delete", resource: resources.secrets, object, because: `it expired at ${text}` }] };
}
