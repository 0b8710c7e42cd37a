// What students type from their habits with bash on a kubeadm cluster. What the playground cannot do says why.
import type { Command } from "@lenj/shell/process";
import { spawn } from "@lenj/shell/spawn";
import { echo } from "@lenj/shell/utilities/output";

const inLab = "Use it with a lab, which `lenj up` starts.";
const reasons: Readonly<Record<string, string>> = {
  helm: `It runs no native executables. ${inLab}`,
  kubeadm: "Its cluster was not created by kubeadm, and has no certificate files.",
};

const refuse =
  (name: string, reason: string): Command =>
  ({ stderr }) => {
    stderr(`The playground has no ${name}. ${reason}\n`);
    return 127;
  };

const kubeadmObject = /\b(coredns|etcd|kubeadm-config|kube-(apiserver|controller-manager|proxy|scheduler))\b/;

/** Says why the objects are missing that kubeadm creates in kube-system. */
export const explainingSystemObjects =
  (kubectl: Command): Command =>
  async (call) => {
    let errors = "";
    const stderr = (text: string): void => {
      errors = (errors + text).slice(-1_000);
      call.stderr(text);
    };
    const code = await kubectl({ ...call, stderr });
    if (call.args.join().includes("kube-system") && errors.includes("(NotFound)") && kubeadmObject.test(errors))
      call.stderr("The playground's control plane, proxies and DNS server are not pods, and have no ConfigMaps. See `lenj status`.\n");
    return code;
  };

const echoOptions = new Map(Object.entries({ "-e": [], "-en": ["-n"], "-ne": ["-n"] }));

export const bashHabits: Readonly<Record<string, Command>> = {
  ...Object.fromEntries(Object.entries(reasons).map(([name, reason]) => [name, refuse(name, reason)])),
  // This echo always interprets escapes, aliases are always expanded, and completion is built in.
  echo: (call) => echo({ ...call, args: call.args.flatMap((arg, index) => (index === 0 ? (echoOptions.get(arg) ?? arg) : arg)) }),
  shopt: (call) => (call.args.join(" ") === "-s expand_aliases" ? 0 : refuse("other shell options", "Its shell is not bash.")(call)),
  complete: () => 0,
  command: ({ args: [first = "true", ...args], ...parent }) => spawn([first === "-v" ? "which" : first, ...args], parent),
  // There is only one user.
  whoami: (call) => echo({ ...call, args: ["student"] }),
  sudo: ({ args, ...parent }) => spawn(["env", ...args], parent),
};
