// Which annotations configure an ingress controller, and which of those change no response. Pure.
import type { KubeObject } from "@lenj/client";

export const nginxPrefix = "nginx.ingress.kubernetes.io/";

/** Others, such as cert-manager's, are not meant for the proxy. */
const ofControllers =
  /^((([a-z0-9-]+\.)*ingress\.kubernetes\.io|nginx\.(org|com)|appprotect\.f5\.com|haproxy\.(org|com|router\.openshift\.io)|haproxy-ingress\.github\.io|konghq\.com|projectcontour\.io|k8s\.apisix\.apache\.org|ingress\.(cilium\.io|pomerium\.io|citrix\.com)|networking\.gke\.io|getambassador\.io|higress\.io)\/|zalando\.org\/skipper-)/;

/** Of ingress-nginx, as NAME=VALUE. */
const harmlessOfNginx = new RegExp(
  `^(${[
    // Buffers and diagnostics.
    "(client-body-buffer-size|proxy-(request-)?buffering|proxy-(busy-buffers|max-temp-file)-size|proxy-buffers-number)=.*",
    "(enable-(access-log|rewrite-log|opentelemetry|opentracing)|open(telemetry|tracing)-[a-z-]+)=.*",
    // They modify a feature that closes the route if it is on, or that a lab does not have.
    "(enable-global-auth|limit-(allowlist|whitelist|burst-multiplier|rate-after)|http2-push-preload)=.*",
    // What the proxy does anyway.
    "(enable-[a-z-]+|ssl-passthrough|from-to-www-redirect|session-cookie-(change-on-failure|conditional-samesite-none))=false",
    "(proxy-ssl-(verify|server-name)|proxy-redirect-(from|to)|proxy-cookie-(domain|path))=off",
    "(limit-(rps|rpm|connections|rate)|proxy-next-upstream-timeout)=0",
    "proxy-next-upstream=error timeout|proxy-next-upstream-tries=3|proxy-http-version=1\\.1|connection-proxy-header=keep-alive",
    "load-balance=round_robin|satisfy=all|affinity-canary-behavior=sticky|preserve-trailing-slash=true",
  ].join("|")})$`,
  "s",
);

/** As KEY=VALUE: diagnostics, and WebSockets, which always work. */
const harmlessOfOthers =
  /^(traefik\.ingress\.kubernetes\.io\/(router\.observability\.\w+=|service\.passhostheader=true$)|nginx\.org\/websocket-services=|projectcontour\.io\/websocket-routes=)/;

/** Whether a controller would respond differently because of this annotation. It does unless the opposite is known. */
export function changesResponses(key: string, value: string): boolean {
  if (!ofControllers.test(key) || value.trim() === "") return false;
  const setting = `${key}=${value.trim()}`;
  return !(key.startsWith(nginxPrefix) ? harmlessOfNginx.test(setting.slice(nginxPrefix.length)) : harmlessOfOthers.test(setting));
}

/** For an object of which the proxy reads no annotation. */
export function unsupportedAnnotationOf({ metadata }: KubeObject, prefix = ""): string | undefined {
  const [key] =
    Object.entries(metadata?.annotations ?? {}).find((entry) => entry[0].startsWith(prefix) && changesResponses(...entry)) ?? [];
  return key && `the annotation ${key} of ${metadata?.name} is not supported by Lenj`;
}
