// The rules of upstream's allowlist of kernel settings.
import { pod } from "../../testing/pod-fixtures.js";
import { forbiddenSysctl, sysctlPatternProblem } from "./sysctls.js";

const wants = (name: string, spec: Parameters<typeof pod>[0] = {}): ReturnType<typeof pod> =>
  pod({ ...spec, securityContext: { sysctls: [{ name, value: "1" }] } });

describe("kernel settings of a pod", () => {
  it.each([
    ["net.ipv4.tcp_syncookies", [], undefined],
    ["net/ipv4/tcp_syncookies", [], undefined],
    ["net.core.somaxconn", [], 'forbidden sysctl: "net.core.somaxconn" not allowlisted'],
    ["net.core.somaxconn", ["net.core.somaxconn"], undefined],
    ["net.core.somaxconn", ["net.core.*"], undefined],
    ["kernel.msgmax", ["kernel.msg*"], undefined],
    ["vm.swappiness", ["net.core.*"], 'forbidden sysctl: "vm.swappiness" not allowlisted'],
  ])("%s with %j allowed: %s", (name, allowed, problem) => expect(forbiddenSysctl(wants(name), allowed)).toBe(problem));

  it("refuses to change what the pod shares with the node", () => {
    expect(forbiddenSysctl(wants("net.ipv4.tcp_syncookies", { hostNetwork: true }), [])).toBe(
      'forbidden sysctl: "net.ipv4.tcp_syncookies" not allowed with host Net enabled',
    );
    expect(forbiddenSysctl(wants("kernel.shm_rmid_forced", { hostIPC: true }), [])).toBe(
      'forbidden sysctl: "kernel.shm_rmid_forced" not allowed with host IPC enabled',
    );
  });

  it.each([
    ["net.core.somaxconn", undefined],
    ["net.ipv4.*", undefined],
    ["kernel.shm*", undefined],
    ["vm.swappiness", 'the sysctls "vm.swappiness" are not known to be namespaced'],
    ["*", 'the sysctls "" are not known to be namespaced'],
  ])("--allowed-unsafe-sysctls=%s: %s", (name, problem) => expect(sysctlPatternProblem(name)).toBe(problem));

  it("names a pattern that is none", () => expect(sysctlPatternProblem("Net core")).toMatch(/must have at most 253 characters/));
});
