// `lenj env`: environment variables that point other tools at the lab.

import { quoteForShell } from "@lenj/lab";
import { kubeconfigVariableOf, type Lab, readOwnLab, servesGrpc } from "@lenj/lab/drivers";

export function variablesOf({ config, paths }: Lab): Record<string, string> {
  return {
    KUBECONFIG: kubeconfigVariableOf(paths),
    ETCDCTL_API: "3",
    // Without https://: etcdctl 3.4 would send the scheme in HTTP/2's :authority, which is not valid there; the certificates say TLS.
    ETCDCTL_ENDPOINTS: config.ports.stores.map((port) => `127.0.0.1:${port}`).join(","),
    ETCDCTL_CACERT: `${paths.pki}/etcd/ca.crt`,
    ETCDCTL_CERT: `${paths.pki}/etcd/client.crt`,
    ETCDCTL_KEY: `${paths.pki}/etcd/client.key`,
    // For clients of lenj.api.v1 and lenj.lab.v1 that read no kubeconfig, like grpcurl.
    ...(servesGrpc(config) && { LENJ_GRPC: `127.0.0.1:${config.ports.grpc}` }),
    ...(config.ports.labApi !== undefined && { LENJ_LAB_GRPC: `127.0.0.1:${config.ports.labApi}` }),
    LENJ_CACERT: `${paths.pki}/ca.crt`,
    LENJ_CERT: `${paths.pki}/admin.crt`,
    LENJ_KEY: `${paths.pki}/admin.key`,
  };
}

/** Lines for `eval "$(lenj env)"`, or on Windows for PowerShell's `lenj env | Invoke-Expression`. */
export function formatEnvironment(options: { state: string }): string {
  const isPowerShell = process.platform === "win32" && process.env["SHELL"] === undefined;
  return Object.entries(variablesOf(readOwnLab(options.state)))
    .map(([name, value]) =>
      isPowerShell ? `$env:${name} = '${value.replace(/['\u2018-\u201b]/g, "$&$&")}'\n` : `export ${name}=${quoteForShell(value)}\n`,
    )
    .join("");
}
