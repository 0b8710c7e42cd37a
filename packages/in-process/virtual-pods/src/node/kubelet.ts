// The product's kubelet, assembled for a virtual node.
import { configOf, contentSources, fakeMeter, inertPorts, type NodeSettings } from "@lenj/fake-nodes/parts";
import { Kubelet, ObjectSource, type ObservedRuntime, PodVolumes, watchCluster } from "@lenj/kubelet";
import { getHTTP, type ProbeNetwork, runProbe } from "@lenj/kubelet/containers";
import { type ComponentPorts, clusterDomain } from "../network/components.js";
import { connect, fetchHTTP, headersOf } from "../network/http.js";
import { podFiles, volumePlace } from "./disk.js";
import type { VirtualRuntime } from "./runtime.js";

interface KubeletSettings extends NodeSettings {
  readonly heldContainers: (uid: string) => readonly string[];
}

/** The caller starts it, and closes it and its view. */
export function createKubelet(settings: KubeletSettings, runtime: VirtualRuntime, ports: ComponentPorts): Kubelet {
  const { client, clock } = ports;
  const { disk, facts } = runtime;
  const config = configOf({ leaseSeconds: 40, ...settings });
  const objects = new ObjectSource(client, clock);
  const network = probeNetwork(runtime, ports);
  return new Kubelet(
    { ...config, clusterDomain, syncMs: 60_000, nodeStatusUpdateMs: 10_000, checks: { ...config.checks, pressureMs: 10_000 } },
    {
      ...inertPorts,
      ...ports,
      objects,
      facts,
      view: watchCluster(settings.name, ports),
      cri: runtime,
      observer: observe(runtime, ports),
      volumes: new PodVolumes(volumePlace(disk, contentSources(objects))),
      files: { ...podFiles(disk), heldContainers: settings.heldContainers },
      probe: (...call) => runProbe(network, runtime, ...call),
      getHTTP: (...call) => getHTTP(network, ...call),
      meter: fakeMeter(runtime, facts),
    },
  );
}

/** Changes arrive through the kubelet's clock, so that a paused kubelet does not react. */
function observe(runtime: VirtualRuntime, { clock }: ComponentPorts): ObservedRuntime {
  return {
    get: (uid) => runtime.get(uid),
    all: () => runtime.all(),
    observe: (uid, signal) => runtime.observe(uid, signal),
    start: (tasks, onChange) => runtime.start(tasks, (uid) => clock.after(0, () => tasks.signal.aborted || onChange(uid))),
    get lastListMs() {
      return clock.monotonicMs();
    },
  };
}

function probeNetwork({ host, disk }: VirtualRuntime, { clock }: ComponentPorts): ProbeNetwork {
  const client = { namespace: host.root, files: disk, clock };
  return {
    clock,
    connect: async (...call) => void (await connect(client, ...call)),
    async get({ protocol, host, port, path, headers: sent, signal }) {
      const options = { headers: headersOf(sent), signal };
      const { status, body, headers } = await fetchHTTP(client, `${protocol}//${host}:${port}${path}`, options);
      return { code: status, body, location: headers["location"] };
    },
    probeGRPC: async () => ({ result: "failure", output: "simulated pods do not serve gRPC" }),
  };
}
