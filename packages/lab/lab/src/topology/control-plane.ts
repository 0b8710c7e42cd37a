// The control-plane processes of a lab with their flags. Pure.

import { labRanges } from "@lenj/base";
import { loadBalancerRangeOf } from "../shared-network/plan.js";
import {
  apiserverAddress,
  apiserverPorts,
  autoscalerAddress,
  balancerAddress,
  chaosMeshAddress,
  chaosMeshPorts,
  controllerManagerAddress,
  dnsAddress,
  dnsHealthPort,
  dnsMetricsPort,
  fakeNodesAddress,
  ordinals,
  schedulerAddress,
  storeAddress,
  storePorts,
} from "./addresses.js";
import { apiSocketOf, type LabConfig, type LabPaths } from "./config.js";
import { realGroupsOf } from "./group-nodes.js";
import { hostDNSArgsOf } from "./host-access.js";
import { clusterDomainOf } from "./kind-cluster.js";
import { localPathArgsOf } from "./local-paths.js";
import { nodeGraceSeconds } from "./nodes.js";
import { rangesOf } from "./ranges.js";
import type { ProcessSpec } from "./spec.js";

/** Where hosts and nodes find the lab's volumes; on the host they are in hosts/volumes of the state directory. */
export const volumeDirectory = "/run/lenj/volumes";

export function storeProcess(ordinal: number, config: LabConfig, paths: LabPaths): ProcessSpec {
  const name = `store-${ordinal}`;
  const address = storeAddress(ordinal);
  const cluster = ordinals(config.storeReplicas).map((n) => `store-${n}=https://${storeAddress(n)}:${storePorts.peer}`);
  const pki = `${paths.pki}/etcd`;
  return {
    name,
    kind: "store",
    host: name,
    health: `${address}:${storePorts.metrics}`,
    args: [
      `--name=${name}`,
      `--data-dir=${paths.hosts}/${name}`,
      `--listen-client-urls=https://${address}:${storePorts.client}`,
      `--advertise-client-urls=https://${address}:${storePorts.client}`,
      `--listen-peer-urls=https://${address}:${storePorts.peer}`,
      `--initial-advertise-peer-urls=https://${address}:${storePorts.peer}`,
      `--initial-cluster=${cluster.join(",")}`,
      `--initial-cluster-token=${config.id}`,
      "--initial-cluster-state=new",
      // An idle lab consists of little but heartbeats; five in an election timeout are as few as a store takes.
      "--heartbeat-interval=200",
      "--idle-heartbeat-interval=400",
      // Lease renewals are durable in the Raft log, and need not each cause a second fsync.
      "--backend-batch-interval=5s",
      `--listen-metrics-urls=http://${address}:${storePorts.metrics}`,
      `--cert-file=${pki}/${name}.crt`,
      `--key-file=${pki}/${name}.key`,
      `--trusted-ca-file=${pki}/ca.crt`,
      "--client-cert-auth",
      `--peer-cert-file=${pki}/${name}.crt`,
      `--peer-key-file=${pki}/${name}.key`,
      `--peer-trusted-ca-file=${pki}/ca.crt`,
      "--peer-client-cert-auth",
    ],
  };
}

export function apiserverProcess(ordinal: number, config: LabConfig, paths: LabPaths): ProcessSpec {
  const address = apiserverAddress(ordinal);
  const servers = ordinals(config.storeReplicas).map((n) => `https://${storeAddress(n)}:${storePorts.client}`);
  return {
    name: `apiserver-${ordinal}`,
    kind: "apiserver",
    host: `apiserver-${ordinal}`,
    health: `${address}:${apiserverPorts.rest}`,
    args: [
      `--bind-address=${address}`,
      `--advertise-address=${address}`,
      `--secure-port=${apiserverPorts.rest}`,
      `--component-health-urls=controller-manager=https://${controllerManagerAddress}:10257/healthz,scheduler=https://${schedulerAddress}:10259/healthz`,
      `--grpc-port=${apiserverPorts.grpc}`,
      `--etcd-servers=${servers.join(",")}`,
      `--etcd-cafile=${paths.pki}/etcd/ca.crt`,
      `--etcd-certfile=${paths.pki}/etcd/apiserver-client.crt`,
      `--etcd-keyfile=${paths.pki}/etcd/apiserver-client.key`,
      `--client-ca-file=${paths.pki}/ca.crt`,
      `--tls-cert-file=${paths.pki}/apiserver.crt`,
      `--tls-private-key-file=${paths.pki}/apiserver.key`,
      `--kubelet-certificate-authority=${paths.pki}/ca.crt`,
      `--kubelet-client-certificate=${paths.pki}/apiserver-kubelet-client.crt`,
      `--kubelet-client-key=${paths.pki}/apiserver-kubelet-client.key`,
      // By these, extension servers believe what the api-server says of their clients.
      `--requestheader-client-ca-file=${paths.pki}/front-proxy-ca.crt`,
      "--requestheader-allowed-names=front-proxy-client",
      "--requestheader-username-headers=X-Remote-User",
      "--requestheader-group-headers=X-Remote-Group",
      "--requestheader-extra-headers-prefix=X-Remote-Extra-",
      `--proxy-client-cert-file=${paths.pki}/front-proxy-client.crt`,
      `--proxy-client-key-file=${paths.pki}/front-proxy-client.key`,
      // The lab's hosts have no names outside the cluster.
      "--kubelet-preferred-address-types=InternalIP",
      `--service-account-issuer=https://kubernetes.default.svc.${clusterDomainOf(config)}`,
      `--service-account-key-file=${paths.pki}/sa.pub`,
      `--service-account-signing-key-file=${paths.pki}/sa.key`,
      `--service-cluster-ip-range=${rangesOf(config).services.join()}`,
      // Long enough for the balancer to see that it is not ready any more.
      ...((config.apiservers ?? 1) === 1 ? [] : ["--shutdown-delay-duration=1500ms"]),
      "--authorization-mode=Node,RBAC",
      "--enable-admission-plugins=NodeRestriction",
      "--enable-bootstrap-token-auth",
      ...(config.evictionAfterSeconds === undefined
        ? []
        : ["not-ready", "unreachable"].map((taint) => `--default-${taint}-toleration-seconds=${config.evictionAfterSeconds}`)),
    ],
  };
}

export function balancerProcess({ apiservers = 1, kind }: LabConfig, paths: LabPaths): ProcessSpec {
  return {
    name: "balancer-1",
    kind: "balancer",
    host: "balancer-1",
    health: "",
    args: [
      // In a kind cluster, its host also has a public address.
      `--listen-address=${kind === undefined ? balancerAddress : "0.0.0.0"}`,
      `--ports=${apiserverPorts.rest},${apiserverPorts.grpc}`,
      `--servers=${ordinals(apiservers).map(apiserverAddress).join(",")}`,
      `--ca-file=${paths.pki}/ca.crt`,
      `--cert-file=${paths.pki}/balancer.crt`,
      `--key-file=${paths.pki}/balancer.key`,
    ],
  };
}

export function controllerManagerProcess(config: LabConfig, paths: LabPaths): ProcessSpec {
  return {
    name: "controller-manager-1",
    kind: "controller-manager",
    host: "controller-manager-1",
    health: `${controllerManagerAddress}:10257`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/controller-manager`,
      "--use-service-account-credentials=true",
      `--bind-address=${controllerManagerAddress}`,
      "--secure-port=10257",
      `--tls-cert-file=${paths.pki}/controller-manager.crt`,
      `--tls-private-key-file=${paths.pki}/controller-manager.key`,
      "--leader-elect=true",
      `--root-ca-file=${paths.pki}/ca.crt`,
      `--cluster-signing-cert-file=${paths.pki}/ca.crt`,
      `--cluster-signing-key-file=${paths.pki}/ca.key`,
      `--service-account-private-key-file=${paths.pki}/sa.key`,
      "--allocate-node-cidrs=true",
      `--cluster-cidr=${rangesOf(config).pods.join()}`,
      ...provisioningArgsOf(config, paths),
      // A lab is for watching failures: noticed in seconds, where upstream's 50 s suit a data centre.
      "--node-monitor-period=1s",
      `--node-monitor-grace-period=${nodeGraceSeconds}s`,
    ],
  };
}

const provisioningArgsOf = (config: LabConfig, paths: LabPaths): string[] => [
  `--load-balancer-range=${loadBalancerRangeOf(config)}`,
  // All nodes mount it, so that a volume can move between them.
  `--volume-folder=${volumeDirectory}`,
  ...(config.backend === "process" ? ["--fake-volumes"] : []),
  ...localPathArgsOf(config, paths),
];

/** Beside kube-controller-manager: Lenj's controller manager with only what a cloud provider and a storage driver would do. */
export function provisionerProcess(config: LabConfig, paths: LabPaths): ProcessSpec {
  const name = "provisioner";
  const args = [
    `--kubeconfig=${paths.kubeconfigs}/${name}`,
    "--controllers=volume-folder-provisioner,local-path-provisioner,volume-snapshot-controller,service-lb-controller",
    "--leader-elect=false",
    "--secure-port=0",
    ...provisioningArgsOf(config, paths),
  ];
  return { name, kind: name, host: name, health: "", args };
}

export function schedulerProcess(paths: LabPaths): ProcessSpec {
  return {
    name: "scheduler-1",
    kind: "scheduler",
    host: "scheduler-1",
    health: `${schedulerAddress}:10259`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/scheduler`,
      `--bind-address=${schedulerAddress}`,
      "--secure-port=10259",
      `--tls-cert-file=${paths.pki}/scheduler.crt`,
      `--tls-private-key-file=${paths.pki}/scheduler.key`,
      "--leader-elect=true",
    ],
  };
}

export function dnsProcess(ordinal: number, config: LabConfig, paths: LabPaths): ProcessSpec {
  const [name, address] = [`dns-${ordinal}`, dnsAddress(ordinal)];
  return {
    name,
    kind: "dns",
    host: name,
    health: `${address}:${dnsHealthPort}`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/dns`,
      `--listen-address=${address}:53`,
      `--cluster-domain=${clusterDomainOf(config)}`,
      `--healthz-bind-address=${address}:${dnsHealthPort}`,
      `--metrics-bind-address=${address}:${dnsMetricsPort}`,
      ...hostDNSArgsOf(config, paths),
      ...(config.hasSystemPods === true ? ["--config-map=kube-system/coredns"] : []),
    ],
    ...(ordinal > (config.dnsReplicas ?? 1) && { joinsFirstReplica: true }),
  };
}

export function fakeNodesProcess({ fakeNodes: count, fakeNodePrefix }: LabConfig, paths: LabPaths): ProcessSpec {
  return {
    name: "fake-nodes",
    kind: "fake-nodes",
    host: "fake-nodes",
    health: `${fakeNodesAddress}:10248`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/fake-nodes`,
      `--nodes=${count}`,
      ...(fakeNodePrefix === undefined ? [] : [`--name-prefix=${fakeNodePrefix}`]),
      `--node-address-range=${labRanges.fakeNodes}`,
      `--client-ca-file=${paths.pki}/ca.crt`,
      `--tls-cert-file=${paths.pki}/fake-nodes.crt`,
      `--tls-private-key-file=${paths.pki}/fake-nodes.key`,
      `--healthz-bind-address=${fakeNodesAddress}`,
    ],
  };
}

export function chaosMeshProcess({ state }: LabPaths): ProcessSpec {
  const name = "chaos-mesh";
  return { name, kind: name, host: name, health: `${chaosMeshAddress}:${chaosMeshPorts.health}`, args: [`--state=${state}`] };
}

export function autoscalerProcess(groups: readonly string[], paths: LabPaths): ProcessSpec {
  return {
    name: "node-autoscaler",
    kind: "node-autoscaler",
    host: "node-autoscaler",
    health: `${autoscalerAddress}:10248`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/node-autoscaler`,
      `--node-groups=${groups.join(" ")}`,
      ...(realGroupsOf(groups).length === 0 ? [] : [`--supervisor-socket=${apiSocketOf(paths)}`]),
      `--node-address-range=${labRanges.fakeGroupNodes}`,
      `--client-ca-file=${paths.pki}/ca.crt`,
      `--tls-cert-file=${paths.pki}/node-autoscaler.crt`,
      `--tls-private-key-file=${paths.pki}/node-autoscaler.key`,
      `--healthz-bind-address=${autoscalerAddress}`,
    ],
  };
}
