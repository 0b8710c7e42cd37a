// A device driver behind its socket.
import { credentials } from "@grpc/grpc-js";
import { dra } from "@lenj/proto/plugins";
import { describeCRIError } from "../../cri/core/errors.js";
import type { ClaimIdentity, DeviceDriver } from "../../devices/device-drivers.js";
import { call, socketAddress, socketOptions } from "./grpc-calls.js";

/** Upstream: defaultClientCallTimeout. */
const timeoutMs = 45_000;

export function connectDevices(endpoint: string): DeviceDriver {
  const client = new dra.DRAPluginClient(socketAddress(endpoint), credentials.createInsecure(), socketOptions);
  const answerFor = <T extends { readonly error: string }>(method: string, claim: ClaimIdentity, claims: Record<string, T>): T => {
    const response = claims[claim.uid];
    if (response === undefined) throw new Error(`${method} skipped 1 ResourceClaims`);
    if (response.error !== "") throw new Error(`${method} failed for ResourceClaim ${claim.name}: ${response.error}`);
    return response;
  };
  const failed = (method: string) => (error: unknown) => {
    throw new Error(`${method}: ${describeCRIError(error)}`, { cause: error });
  };
  return {
    async prepare(claim, signal) {
      const method = "NodePrepareResources";
      const request = { claims: [claim] };
      const { claims } = await call(client.nodePrepareResources.bind(client), request, { timeoutMs, signal }).catch(failed(method));
      return answerFor(method, claim, claims).devices.map(({ requestNames, cdiDeviceIds }) => ({
        requestNames,
        cdiDeviceIDs: cdiDeviceIds,
      }));
    },
    async unprepare(claim, signal) {
      const method = "NodeUnprepareResources";
      const request = { claims: [claim] };
      const { claims } = await call(client.nodeUnprepareResources.bind(client), request, { timeoutMs, signal }).catch(failed(method));
      answerFor(method, claim, claims);
    },
    close: () => client.close(),
  };
}
