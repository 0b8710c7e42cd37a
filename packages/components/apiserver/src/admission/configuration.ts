// What an AdmissionConfiguration says to the plugins. Pure but for the files that it names.
// Source: k8s.io/apiserver pkg/admission/config.go; k8s.io/pod-security-admission admission/api.
import { duplicate, type FieldError, FieldPath, formatFieldError, invalid, nameIsDNSLabel, nameIsDNSSubdomain } from "@lenj/apimachinery";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { type Known, refuseUnknownFields } from "../auth/known-fields.js";
import { joinProblems } from "../auth/problems.js";
import { readEventLimits } from "./optional/event-rate-limit.js";
import { type ImagePolicyRules, readImagePolicy } from "./optional/image-policy.js";
import { readNodeSelectors } from "./optional/pod-node-selector.js";
import { isVersion, modes, type PodPolicy, type PodSecurityConfiguration, parseLevel, type Standard } from "./pod-security/policy.js";
import type { PluginRules } from "./ports.js";

/** The kubeconfigs that it names are still to be read. */
export type AdmissionConfiguration = Omit<PluginRules, "imagePolicy"> & {
  readonly imagePolicy?: ImagePolicyRules;
  readonly mutatingKubeconfig?: string;
  readonly validatingKubeconfig?: string;
};

type Exempted = keyof PodSecurityConfiguration["exemptions"];

interface WirePodSecurity {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly defaults?: Readonly<Record<string, string>>;
  readonly exemptions?: { readonly [Of in Exempted]?: readonly string[] };
}

const typed = { apiVersion: true, kind: true } as const;
const podSecurityFields: Known = {
  ...typed,
  defaults: Object.fromEntries(modes.flatMap((mode) => [mode, `${mode}-version`]).map((name) => [name, true as const])),
  exemptions: { usernames: true, namespaces: true, runtimeClasses: true },
};

/** `readFile` gives the text of a file that the configuration names. Throws Error that says what is wrong. */
export function parseAdmissionConfiguration(text: string, readFile: (path: string) => string): AdmissionConfiguration {
  const value = (parseYAML(text).value ?? {}) as {
    readonly kind?: string;
    readonly plugins?: readonly { readonly name?: string; readonly path?: string; readonly configuration?: object }[];
  };
  if (value.kind !== "AdmissionConfiguration")
    throw new Error(`kind must be AdmissionConfiguration, not ${JSON.stringify(value.kind ?? "")}`);
  refuseUnknownFields(value, { apiVersion: true, kind: true, plugins: [{ name: true, path: true, configuration: true }] });
  const configured = new Map<string, object>();
  for (const { name = "", path = "", configuration } of value.plugins ?? []) {
    if (!Object.hasOwn(readers, name)) throw new Error(`admission plugin ${JSON.stringify(name)} takes no configuration`);
    if (configured.has(name)) throw new Error(`admission plugin ${JSON.stringify(name)} is configured twice`);
    configured.set(name, configuration ?? (path === "" ? {} : ((parseYAML(readFile(path)).value ?? {}) as object)));
  }
  return Object.assign({}, ...[...configured].map(([name, rules]) => readers[name]?.(rules))) as AdmissionConfiguration;
}

/** By plugin: what its configuration means. Each throws Error that says what is wrong. */
const readers: Readonly<Record<string, (value: object) => AdmissionConfiguration>> = {
  PodSecurity: (value) => ({ podSecurity: readPodSecurity(value) }),
  MutatingAdmissionWebhook: (value) => ({ mutatingKubeconfig: readKubeconfigPath(value) }),
  ValidatingAdmissionWebhook: (value) => ({ validatingKubeconfig: readKubeconfigPath(value) }),
  ResourceQuota: (value) => {
    refuseUnknownFields(value, {
      ...typed,
      limitedResources: [{ apiGroup: true, resource: true, matchContains: true, matchScopes: true }],
    });
    return { limitedResources: (value as PluginRules).limitedResources ?? [] };
  },
  EventRateLimit: (value) => {
    refuseUnknownFields(value, { ...typed, limits: [{ type: true, qps: true, burst: true, cacheSize: true }] });
    return { eventLimits: readEventLimits(value) };
  },
  PodNodeSelector: (value) => {
    refuseUnknownFields(value, { podNodeSelectorPluginConfig: true });
    return { nodeSelectors: readNodeSelectors(value) };
  },
  PodTolerationRestriction: (value) => {
    refuseUnknownFields(value, { ...typed, default: true, whitelist: true });
    return { tolerationRules: value };
  },
  ImagePolicyWebhook: (value) => {
    const known = ["kubeConfigFile", "allowTTL", "denyTTL", "retryBackoff", "defaultAllow"].map((name) => [name, true as const]);
    refuseUnknownFields(value, { imagePolicy: Object.fromEntries(known) });
    return { imagePolicy: readImagePolicy(value) };
  },
};

function readKubeconfigPath(value: { readonly kubeConfigFile?: string }): string {
  refuseUnknownFields(value, { ...typed, kubeConfigFile: true });
  return value.kubeConfigFile ?? "";
}

function readPodSecurity(value: WirePodSecurity): PodSecurityConfiguration {
  const { kind = "", defaults = {}, exemptions = {} } = value;
  if (kind !== "PodSecurityConfiguration") throw new Error(`kind must be PodSecurityConfiguration, not ${JSON.stringify(kind)}`);
  refuseUnknownFields(value, podSecurityFields);
  const errors: FieldError[] = [];
  const standardOf = (mode: (typeof modes)[number]): Standard => {
    const { [mode]: level = "privileged", [`${mode}-version`]: version = "latest" } = defaults;
    const at = FieldPath.of("defaults");
    const known = parseLevel(level);
    if (known === undefined) errors.push(invalid(at.child(mode), level, "must be one of privileged, baseline, restricted"));
    if (!isVersion(version)) errors.push(invalid(at.child(`${mode}-version`), version, 'must be "latest" or "v1.x"'));
    return { level: known ?? "restricted", version };
  };
  const namesOf = (of: Exempted, mistakesOf: (name: string) => readonly string[]): ReadonlySet<string> => {
    const names = exemptions[of] ?? [];
    for (const [i, name] of names.entries()) {
      const at = FieldPath.of("exemptions", of).index(i);
      const mistakes = mistakesOf(name);
      if (mistakes.length > 0) errors.push(invalid(at, name, mistakes.join(", ")));
      else if (names.indexOf(name) < i) errors.push(duplicate(at, name));
    }
    return new Set(names);
  };
  const policy: PodPolicy = { enforce: standardOf("enforce"), audit: standardOf("audit"), warn: standardOf("warn") };
  const left = {
    namespaces: namesOf("namespaces", (name) => nameIsDNSLabel(name, false)),
    runtimeClasses: namesOf("runtimeClasses", (name) => nameIsDNSSubdomain(name, false)),
    usernames: namesOf("usernames", (name) => (name === "" ? ["username must not be empty"] : [])),
  };
  if (errors.length > 0) throw new Error(joinProblems(errors.map(formatFieldError)));
  return { defaults: policy, exemptions: left };
}
