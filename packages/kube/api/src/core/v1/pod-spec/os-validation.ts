// What a pod may say for its operating system. Source: kubernetes pkg/apis/core/validation (validateOS, validateWindows, validateLinux).
import { type FieldError, type FieldPath, forbidden, invalid, isDNS1123Subdomain, notSupported, required } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { checkGivenRule } from "../../../validation/checks.js";
import { placedContainers } from "./containers.js";

const linuxOnlyContextFields = [
  ...["appArmorProfile", "seLinuxOptions", "seccompProfile", "runAsUser", "runAsGroup"],
  ...["fsGroup", "fsGroupChangePolicy", "sysctls", "supplementalGroups", "supplementalGroupsPolicy", "seLinuxChangePolicy"],
  ...["capabilities", "readOnlyRootFilesystem", "privileged", "allowPrivilegeEscalation", "procMount"],
];

export function validateOS(spec: corev1.PodSpec, path: FieldPath): FieldError[] {
  const contexts = [{ container: spec, at: path }, ...placedContainers(spec, path)].flatMap(
    ({ container: { securityContext: context }, at }) => (context === undefined ? [] : [{ context, at: at.child("securityContext") }]),
  );
  const errors = [
    ...contexts.flatMap(({ context, at }) => validateWindowsOptions(context.windowsOptions, at.child("windowsOptions"))),
    ...validateHostProcess(spec, path),
  ];
  const refuse = (fields: readonly string[], why: string): FieldError[] =>
    contexts.flatMap(({ context, at }) => fields.filter((field) => field in context).map((field) => forbidden(at.child(field), why)));
  if (spec.os === undefined) return errors;
  if (!spec.os.name) return [...errors, required(path.child("os", "name"))];
  if (spec.os.name === "linux") return [...errors, ...refuse(["windowsOptions"], "windows options cannot be set for a linux pod")];
  if (spec.os.name !== "windows") return [...errors, notSupported(path.child("os"), spec.os.name, ["linux", "windows"])];
  const why = "cannot be set for a windows pod";
  const own = (["hostUsers", "hostPID", "hostIPC", "shareProcessNamespace"] as const).filter((field) => spec[field] !== undefined);
  return [...errors, ...own.map((field) => forbidden(path.child(field), why)), ...refuse(linuxOnlyContextFields, why)];
}

function validateWindowsOptions(options: corev1.WindowsSecurityContextOptions | undefined, path: FieldPath): FieldError[] {
  if (options === undefined) return [];
  const { gmsaCredentialSpecName, gmsaCredentialSpec, runAsUserName } = options;
  return [
    ...checkGivenRule(gmsaCredentialSpecName, path.child("gmsaCredentialSpecName"), isDNS1123Subdomain),
    ...checkGivenRule(gmsaCredentialSpec, path.child("gmsaCredentialSpec"), isCredentialSpec),
    ...checkGivenRule(runAsUserName, path.child("runAsUserName"), (name) =>
      userNameProblems(name).map((problem) => `runAsUserName${problem}`),
    ),
  ];
}

function isCredentialSpec(text: string): string[] {
  if (text === "") return ["gmsaCredentialSpec cannot be an empty string"];
  return text.length > 64 * 1024 ? ["gmsaCredentialSpec size must be under 64 KiB"] : [];
}

const netBIOSName = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/;
const dnsName = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$/i;

/** `user` or `domain\user`. */
function userNameProblems(name: string): string[] {
  if (name === "") return [" cannot be an empty string"];
  if (/\p{Cc}/u.test(name)) return [" cannot contain control characters"];
  const [user = "", domain, ...more] = name.split("\\").reverse();
  if (more.length > 0) return [" cannot contain more than one backslash"];
  const rules: readonly (readonly [isBroken: boolean, string])[] = [
    [(domain ?? "").length >= 256, "Domain length must be under 256 characters"],
    [domain !== undefined && !netBIOSName.test(domain) && !dnsName.test(domain), "Domain doesn't match the NetBios nor the DNS format"],
    [user === "", "User cannot be empty"],
    [user.length > 104, "User length must not be longer than 104 characters"],
    [/^[. ]+$/.test(user), "User cannot contain only periods or spaces"],
    [/["/:;|=,+*?<>@[\]]/.test(user), 'User cannot contain the following characters: "/\\:;|=,+*?<>@[]'],
  ];
  return rules.filter(([isBroken]) => isBroken).map(([, problem]) => `'s ${problem}`);
}

function validateHostProcess(spec: corev1.PodSpec, path: FieldPath): FieldError[] {
  const ofPod = spec.securityContext?.windowsOptions?.hostProcess;
  const containers = placedContainers(spec, path).map(({ container, at }) => ({
    at,
    own: container.securityContext?.windowsOptions?.hostProcess,
  }));
  const errors = containers
    .filter(({ own }) => ofPod !== undefined && own !== undefined && own !== ofPod)
    .map(({ own, at }) =>
      invalid(
        at.child("securityContext", "windowsOptions", "hostProcess"),
        own,
        `pod hostProcess value must be identical if both are specified, was ${ofPod}`,
      ),
    );
  const count = containers.filter(({ own }) => own ?? ofPod).length;
  if (count === 0) return errors;
  if (count < containers.length)
    errors.push(invalid(path, "", "If pod contains any hostProcess containers then all containers must be HostProcess containers"));
  if (spec.hostNetwork !== true)
    errors.push(invalid(path.child("hostNetwork"), false, "hostNetwork must be true if pod contains any hostProcess containers"));
  return errors;
}
