// The api-server's flags, named and defaulted as kube-apiserver's.
import { existsSync } from "node:fs";
import { isIP } from "node:net";
import {
  boolFlag,
  durationFlag,
  type FlagSpec,
  type FlagSpecs,
  type FlagValues,
  floatFlag,
  intFlag,
  listFlag,
  stringFlag,
} from "@lenj/component-base";
import { switchesFlag } from "@lenj/component-base/emulation";

/** Upstream takes one file for each use of the flag, so a path may contain commas. A value that names no file is split at them. */
function fileListFlag(description: string): FlagSpec<readonly string[]> {
  const list = listFlag(description);
  return { ...list, parse: (text, previous) => (existsSync(text) ? [...(previous ?? []), text] : list.parse(text, previous)) };
}

interface SNICertKey {
  readonly certFile: string;
  readonly keyFile: string;
  /** Separated by commas. Default: those in the certificate. */
  readonly names?: string;
}

const sniFlag: FlagSpec<readonly SNICertKey[]> = {
  ...stringFlag("A further serving certificate, chosen by SNI: CERT_FILE,KEY_FILE[:NAME,...]; default names: those in the certificate"),
  default: [],
  parse: (text, previous: readonly SNICertKey[] | undefined) => {
    const [, certFile, keyFile, names] = /^([^,]+),((?:[A-Z]:\\)?[^,:]+)(?::(.+))?$/.exec(text.trim()) ?? [];
    if (certFile === undefined || keyFile === undefined) throw new Error("expected comma separated certificate and key file paths");
    if (names?.split(",").some((name) => isIP(name) !== 0))
      throw new Error("Lenj cannot choose a certificate by IP address; use DNS names");
    return [...(previous ?? []), { certFile, keyFile, ...(names !== undefined && { names }) }];
  },
};

/** Go's form of a map: pairs that contain commas are quoted. */
const allowedLabelsFlag: FlagSpec<Readonly<Record<string, readonly string[]>>> = {
  ...stringFlag('Label values to keep in metrics: "METRIC,LABEL=VALUE,...",...; others become "unexpected"'),
  default: {},
  parse: (text, previous: Readonly<Record<string, readonly string[]>> | undefined) => {
    const pairs = (text.startsWith('"') ? text.slice(1, -1).split('","') : [text]).map((pair) => {
      const [, key, values = ""] = /^([\w:]+,\w+)='?([^=']*)'?$/.exec(pair) ?? [];
      if (key === undefined) throw new Error(`${JSON.stringify(pair)} must look like METRIC,LABEL=VALUE,...`);
      return [key, values.split(",")];
    });
    return { ...previous, ...Object.fromEntries(pairs) };
  },
};

export const apiserverFlags = {
  "advertise-address": stringFlag(
    "IP address on which to advertise the apiserver to members of the cluster; default: --bind-address, or the address of the default route",
  ),
  "allow-metric-labels": allowedLabelsFlag,
  "allow-privileged": boolFlag("Allow privileged containers", true),
  "admission-control-config-file": stringFlag(
    "File with an AdmissionConfiguration for PodSecurity, ResourceQuota, EventRateLimit, PodNodeSelector, PodTolerationRestriction and the webhook plugins",
  ),
  "anonymous-auth": boolFlag("Enable anonymous requests to the secure port, unless --authorization-mode has AlwaysAllow", true),
  "api-audiences": listFlag("Identifiers of the API; service account tokens must name one of them (default: the issuer)"),
  "api-faults": stringFlag("Set by a lab's supervisor: the API faults to start with, as JSON. It also lets system:masters change them"),
  "audit-log-maxage": intFlag("Days to keep rotated audit logs; 0 means no limit", 0),
  "audit-log-maxbackup": intFlag("Number of rotated audit logs to keep; 0 keeps all", 0),
  "audit-log-maxsize": intFlag("Size in megabytes at which the audit log is rotated; 0 disables rotation", 0),
  "audit-log-path": stringFlag("Path of the audit log; - means standard output"),
  "audit-policy-file": stringFlag("File with the audit Policy, which selects the requests to log and their level of detail"),
  "audit-webhook-batch-buffer-size": intFlag("Maximum number of queued and in-flight audit events; further events are dropped", 10_000),
  "audit-webhook-batch-max-size": intFlag("Maximum number of audit events in a batch", 400),
  "audit-webhook-batch-max-wait": durationFlag("Maximum time to wait for a batch to fill", 30_000),
  "audit-webhook-batch-throttle-burst": intFlag("Maximum burst of audit batches", 15),
  "audit-webhook-batch-throttle-qps": floatFlag("Maximum average number of audit batches per second", 10),
  "audit-webhook-config-file": stringFlag("Kubeconfig of the webhook that receives audit events"),
  "audit-webhook-initial-backoff": durationFlag("Delay before the first retry of a failed batch", 10_000),
  "authentication-config": stringFlag("File with an AuthenticationConfiguration that lists trusted JWT issuers"),
  "authentication-token-webhook-cache-ttl": durationFlag("How long to cache responses from the token webhook", 120_000),
  "authentication-token-webhook-config-file": stringFlag("Kubeconfig of the webhook that authenticates bearer tokens"),
  "authentication-token-webhook-version": stringFlag("API version of the TokenReviews sent to the webhook: v1 or v1beta1", "v1beta1"),
  "authorization-config": stringFlag("File with an AuthorizationConfiguration; replaces the other authorization flags"),
  "authorization-mode": listFlag("Ordered list of authorizers: ABAC, AlwaysAllow, AlwaysDeny, Node, RBAC, Webhook", ["RBAC", "Node"]),
  "authorization-policy-file": stringFlag("File with one policy in each line, for --authorization-mode=ABAC"),
  "authorization-webhook-cache-authorized-ttl": durationFlag("How long to cache the webhook's allow decisions", 300_000),
  "authorization-webhook-cache-unauthorized-ttl": durationFlag("How long to cache the webhook's deny decisions", 30_000),
  "authorization-webhook-config-file": stringFlag("Kubeconfig of the webhook for --authorization-mode=Webhook"),
  "authorization-webhook-version": stringFlag("API version of the SubjectAccessReviews sent to the webhook: v1 or v1beta1", "v1beta1"),
  "bind-address": stringFlag("IP address on which to listen", "0.0.0.0"),
  "cert-dir": stringFlag("Directory with apiserver.crt and apiserver.key, used when --tls-cert-file is not given"),
  "client-ca-file": stringFlag("CA bundle for client certificates; a certificate's common name becomes the user name"),
  "component-health-urls": listFlag("Health endpoints behind componentstatuses, as name=https://address:port/healthz", [
    "controller-manager=https://127.0.0.1:10257/healthz",
    "scheduler=https://127.0.0.1:10259/healthz",
  ]),
  "default-not-ready-toleration-seconds": intFlag("Default tolerationSeconds for notReady:NoExecute", 300),
  "default-unreachable-toleration-seconds": intFlag("Default tolerationSeconds for unreachable:NoExecute", 300),
  "disable-admission-plugins": listFlag("Default admission plugins to disable"),
  "enable-admission-plugins": listFlag("Admission plugins to enable in addition to the defaults"),
  "enable-aggregator-routing": boolFlag(
    "Accepted and ignored: aggregated servers and webhooks are always called at their endpoints",
    false,
  ),
  "enable-bootstrap-token-auth": boolFlag("Authenticate joining nodes with Secrets of type bootstrap.kubernetes.io/token", false),
  "enable-priority-and-fairness": boolFlag("Queue requests by FlowSchema and priority level (API Priority and Fairness)", true),
  "encryption-provider-config": stringFlag("File with the EncryptionConfiguration: which resources are encrypted in the store, and how"),
  "encryption-provider-config-automatic-reload": boolFlag("Reload --encryption-provider-config when it changes", false),
  "egress-selector-config-file": stringFlag(
    "File with an EgressSelectorConfiguration: HTTP CONNECT proxies for the networks cluster and controlplane",
  ),
  "etcd-cafile": stringFlag("CA bundle that verifies the store's certificate"),
  "etcd-certfile": stringFlag("Client certificate for the store"),
  "etcd-compaction-interval": durationFlag("Interval of compaction requests; 0 disables them", 300_000),
  "etcd-keyfile": stringFlag("Key of the client certificate for the store"),
  "etcd-prefix": stringFlag("Prefix of all keys in the store", "/registry"),
  "etcd-servers": listFlag("Endpoints of the store (scheme://ip:port)"),
  "etcd-servers-overrides": listFlag(
    "Other stores for some built-in resources: GROUP/RESOURCE#ENDPOINT;..., as in /events#https://10.0.0.2:2379",
  ),
  "event-ttl": durationFlag("How long events are kept", 3_600_000),
  "grpc-port": intFlag("Port of the gRPC API, which pods reach as the Service kube-system/lenj-api; 0 for none", 0),
  "kubelet-certificate-authority": stringFlag("CA bundle that verifies kubelet certificates; without it they are not verified"),
  "kubelet-client-certificate": stringFlag("Client certificate for calls to kubelets"),
  "kubelet-client-key": stringFlag("Key of the client certificate for calls to kubelets"),
  "kubelet-preferred-address-types": listFlag("Node address types to try, in order", [
    "Hostname",
    "InternalDNS",
    "InternalIP",
    "ExternalDNS",
    "ExternalIP",
  ]),
  "kubelet-timeout": durationFlag("Timeout of calls to kubelets", 5_000),
  "kubernetes-service-node-port": intFlag("If not 0, the kubernetes service is of type NodePort with this port", 0),
  "max-mutating-requests-inflight": intFlag("Maximum number of concurrent mutating requests; 0 means no limit", 200),
  "max-requests-inflight": intFlag("Maximum number of concurrent non-mutating requests; 0 means no limit", 400),
  "min-request-timeout": intFlag("Seconds after which a watch without a timeout may end; it ends before twice that time", 1_800),
  "oidc-ca-file": stringFlag("CA bundle that verifies the OIDC issuer; default: the host's CAs"),
  "oidc-client-id": stringFlag("Client to which tokens of --oidc-issuer-url must be issued"),
  "oidc-groups-claim": stringFlag("Claim with the user's groups"),
  "oidc-groups-prefix": stringFlag("Prefix added to each OIDC group"),
  "oidc-issuer-url": stringFlag("HTTPS URL of the trusted OIDC issuer"),
  "oidc-required-claim": listFlag("Claims that tokens must have: name=value"),
  "oidc-signing-algs": listFlag("Algorithms with which tokens may be signed", ["RS256"]),
  "oidc-username-claim": stringFlag("Claim with the user's name", "sub"),
  "oidc-username-prefix": stringFlag(
    "Prefix added to OIDC user names; - disables it; default: the issuer URL and #, except for the email claim",
  ),
  "peer-advertise-ip": stringFlag("IP address at which other API servers reach this one; default: --advertise-address"),
  "peer-advertise-port": intFlag("Port at which other API servers reach this one; 0 means --secure-port", 0),
  "peer-ca-file": stringFlag(
    "CA bundle that verifies other API servers; with it, requests for resources that only they serve are passed on",
  ),
  "proxy-client-cert-file": stringFlag("Client certificate for calls to webhooks and aggregated servers"),
  "proxy-client-key-file": stringFlag("Key of the client certificate for calls to webhooks and aggregated servers"),
  "request-timeout": durationFlag("Deadline of requests that are not long-running", 60_000),
  "requestheader-allowed-names": listFlag("Allowed common names of front proxy certificates; empty allows any that the CA signed"),
  "requestheader-client-ca-file": stringFlag("CA bundle that verifies front proxy certificates"),
  "requestheader-extra-headers-prefix": listFlag("Prefixes of headers with extra user information"),
  "requestheader-group-headers": listFlag("Headers with groups"),
  "requestheader-uid-headers": listFlag("Headers with the user's uid"),
  "requestheader-username-headers": listFlag("Headers with the user name"),
  "runtime-config": switchesFlag("APIs to turn off or on, such as batch/v1=false; an API that Lenj does not have is an error", true),
  "secure-port": intFlag("Port of the HTTPS API", 6443),
  "service-account-api-audiences": listFlag("Former name of --api-audiences, which overrides it"),
  "service-account-extend-token-expiration": boolFlag(
    "Keep the default token of a pod valid for a year, for clients that never reload it",
    true,
  ),
  "service-account-issuer": listFlag("Issuers of service account tokens; the first signs new ones"),
  "service-account-jwks-uri": stringFlag("jwks_uri of the OpenID discovery document; default: /openid/v1/jwks below the issuer"),
  "service-account-key-file": fileListFlag("Public (or private) keys to verify service account tokens with"),
  "service-account-max-token-expiration": durationFlag("Maximum lifetime of a requested token, at least 1h; 0 means no limit", 0),
  "service-account-signing-key-file": stringFlag("Private key that signs service account tokens"),
  "service-cluster-ip-range": stringFlag(
    "CIDRs to allocate cluster IPs from, comma-separated, at most one for each IP family",
    "10.0.0.0/24",
  ),
  "service-node-port-range": stringFlag("Ports for services of type NodePort", "30000-32767"),
  "shutdown-delay-duration": durationFlag("Time between failing readiness and refusing connections during shutdown", 0),
  "storage-media-type": stringFlag(
    "How built-in objects are stored: application/vnd.kubernetes.protobuf or application/json",
    "application/vnd.kubernetes.protobuf",
  ),
  "strict-transport-security-directives": listFlag("Directives of the HSTS header, such as max-age=31536000,includeSubDomains"),
  "tls-cert-file": stringFlag("Serving certificate, followed by intermediates"),
  "tls-cipher-suites": listFlag("Cipher suites for TLS 1.2 on the HTTPS port, by their IANA names; default: those of Node.js"),
  "tls-min-version": stringFlag("Oldest TLS version on the HTTPS port: VersionTLS12 or VersionTLS13", "VersionTLS12"),
  "tls-private-key-file": stringFlag("Key of --tls-cert-file"),
  "tls-sni-cert-key": sniFlag,
  "token-auth-file": stringFlag("CSV of token, user, uid and groups"),
  "tracing-config-file": stringFlag(
    "File with a TracingConfiguration; spans cover requests, and their calls to the store and to admission webhooks",
  ),
  "watch-cache": boolFlag("With false, a list from resourceVersion 0 honours its limit; watches are always served from the cache", true),
} as const satisfies FlagSpecs;

export type APIServerOptions = FlagValues<typeof apiserverFlags>;

/** Everything wrong with the options, in the manner of kube-apiserver. */
export function validateOptions(options: APIServerOptions): string[] {
  const problems: string[] = [];
  if (options.etcdServers.length === 0) problems.push("--etcd-servers must be specified");
  if (!options.etcdServersOverrides.every((override) => /^[^/#]*\/[^/#]+#[^#]+$/.test(override)))
    problems.push(
      "--etcd-servers-overrides invalid, must be of format: group/resource#servers, where servers are URLs, semicolon separated",
    );
  if ((options.etcdCertfile !== "") !== (options.etcdKeyfile !== ""))
    problems.push("--etcd-certfile and --etcd-keyfile must be given together");
  if (options.tlsCertFile === "" && options.certDir === "")
    problems.push("--tls-cert-file and --tls-private-key-file, or --cert-dir, must be given");
  if ((options.tlsCertFile === "") !== (options.tlsPrivateKeyFile === ""))
    problems.push("--tls-cert-file and --tls-private-key-file must be given together");
  for (const [flag, port] of Object.entries({ "secure-port": options.securePort, "grpc-port": options.grpcPort })) {
    if (port < 0 || port > 65_535) problems.push(`--${flag} ${port} must be between 0 and 65535, inclusive`);
  }
  for (const component of options.componentHealthUrls) {
    if (!/^[a-z0-9-]+=https:\/\/\S+$/.test(component))
      problems.push(`--component-health-urls: ${JSON.stringify(component)} must look like scheduler=https://127.0.0.1:10259/healthz`);
  }
  if (!/^\d+-\d+$/.test(options.serviceNodePortRange))
    problems.push(
      `invalid argument ${JSON.stringify(options.serviceNodePortRange)} for "--service-node-port-range" flag: must look like 30000-32767`,
    );
  if (options.serviceClusterIpRange.split(",").some((range) => !/^[0-9a-fA-F.:]+\/\d+$/.test(range.trim()))) {
    problems.push(`--service-cluster-ip-range: ${JSON.stringify(options.serviceClusterIpRange)} is not a list of CIDRs`);
  }
  const mediaTypes = ["application/json", "application/vnd.kubernetes.protobuf"];
  if (!mediaTypes.includes(options.storageMediaType)) problems.push(`--storage-media-type must be one of ${mediaTypes.join(", ")}`);
  if (options.maxRequestsInflight < 0 || options.maxMutatingRequestsInflight < 0)
    problems.push("--max-requests-inflight and --max-mutating-requests-inflight can not be negative value");
  for (const [flag, seconds] of Object.entries({
    "default-not-ready-toleration-seconds": options.defaultNotReadyTolerationSeconds,
    "default-unreachable-toleration-seconds": options.defaultUnreachableTolerationSeconds,
  })) {
    if (seconds < 0) problems.push(`--${flag} can not be negative value`);
  }
  if ((options.oidcIssuerUrl === "") !== (options.oidcClientId === ""))
    problems.push("--oidc-issuer-url and --oidc-client-id must be specified together when any oidc-* flags are set");
  if (options.oidcIssuerUrl !== "" && !options.oidcIssuerUrl.startsWith("https://"))
    problems.push("--oidc-issuer-url must be an https URL");
  if (options.oidcIssuerUrl !== "" && options.authenticationConfig !== "")
    problems.push("--authentication-config and the --oidc flags are mutually exclusive");
  for (const [flag, value] of [
    ["buffer-size", options.auditWebhookBatchBufferSize],
    ["max-size", options.auditWebhookBatchMaxSize],
    ["throttle-qps", options.auditWebhookBatchThrottleQps],
    ["throttle-burst", options.auditWebhookBatchThrottleBurst],
  ] as const) {
    if (value <= 0) problems.push(`invalid audit batch webhook ${flag} ${value}, must be a positive number`);
  }
  if (options.authorizationConfig !== "" && options.authorizationWebhookConfigFile !== "")
    problems.push("--authorization-config can not be specified when --authorization-mode or --authorization-webhook-* flags are defined");
  else if (options.authorizationMode.includes("Webhook") !== (options.authorizationWebhookConfigFile !== ""))
    problems.push("--authorization-mode=Webhook and --authorization-webhook-config-file must be given together");
  for (const [flag, version] of Object.entries({
    "authentication-token-webhook-version": options.authenticationTokenWebhookVersion,
    "authorization-webhook-version": options.authorizationWebhookVersion,
  })) {
    if (version !== "v1" && version !== "v1beta1") problems.push(`--${flag} must be v1 or v1beta1, not ${JSON.stringify(version)}`);
  }
  if (options.authorizationMode.includes("ABAC") !== (options.authorizationPolicyFile !== ""))
    problems.push("--authorization-mode=ABAC and --authorization-policy-file must be given together");
  if (options.serviceAccountMaxTokenExpiration !== 0 && options.serviceAccountMaxTokenExpiration < 3_600_000)
    problems.push("the service-account-max-token-expiration must be between 1 hour and 2^32 seconds");
  if (!/^VersionTLS1[23]$/.test(options.tlsMinVersion)) problems.push("--tls-min-version must be VersionTLS12 or VersionTLS13");
  if (!options.strictTransportSecurityDirectives.every((directive) => /^(max-age=[^=]*|includeSubDomains|preload)$/.test(directive)))
    problems.push("--strict-transport-security-directives invalid, allowed values: max-age=expireTime, includeSubDomains, preload");
  if (options.minRequestTimeout < 0) problems.push("--min-request-timeout can not be negative value");
  return problems;
}
