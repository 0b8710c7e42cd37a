// The node service of a storage driver behind its socket.
import { credentials } from "@grpc/grpc-js";
import { csi } from "@lenj/proto/plugins";
import { type CSIAbility, type CSIClient, csiTimeoutMs } from "../../volumes/csi/csi-client.js";
import { call, type Invoke, socketAddress, socketOptions } from "./grpc-calls.js";

export function connectCSI(endpoint: string): CSIClient {
  const node = new csi.NodeClient(socketAddress(endpoint), credentials.createInsecure(), socketOptions);
  const ask = <Q, R>(invoke: Invoke<Q, R>, request: Q, signal: AbortSignal): Promise<R> =>
    call(invoke.bind(node), request, { timeoutMs: csiTimeoutMs, signal });
  const tell = async <Q, R>(invoke: Invoke<Q, R>, request: Q, signal: AbortSignal): Promise<void> =>
    void (await ask(invoke, request, signal));
  let abilities: ReadonlySet<CSIAbility> | undefined;
  return {
    async abilities(signal) {
      if (abilities === undefined) {
        const { capabilities } = await ask(node.nodeGetCapabilities, {}, signal);
        const names = capabilities.map(({ type }) => csi.NodeServiceCapability_RPC_Type[type?.value.type ?? 0]);
        abilities = new Set(names as CSIAbility[]);
      }
      return abilities;
    },
    getInfo: (signal) => ask(node.nodeGetInfo, {}, signal),
    stage: (request, signal) => tell(node.nodeStageVolume, csi.NodeStageVolumeRequest.fromPartial(request as never), signal),
    unstage: (request, signal) => tell(node.nodeUnstageVolume, request, signal),
    publish: (request, signal) => tell(node.nodePublishVolume, csi.NodePublishVolumeRequest.fromPartial(request as never), signal),
    unpublish: (request, signal) => tell(node.nodeUnpublishVolume, request, signal),
    measure: (request, signal) => ask(node.nodeGetVolumeStats, request, signal),
    expand: (request, signal) => tell(node.nodeExpandVolume, csi.NodeExpandVolumeRequest.fromPartial(request as never), signal),
    close: () => node.close(),
  };
}
