import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { json } from "node:stream/consumers";
import { type VolumeMessage, type VolumeResponse, volumeSocket } from "../volume-socket.js";

/** `root` is the node's root directory, for a caller outside the node. */
export async function sendVolumeMessage(message: VolumeMessage, root = ""): Promise<VolumeResponse> {
  const call = request({ socketPath: root + volumeSocket, method: "POST", agent: false }).end(JSON.stringify(message));
  const [response] = (await once(call, "response")) as [IncomingMessage];
  const body = (await json(response)) as VolumeResponse;
  if (body.error !== undefined) throw new Error(body.error);
  return body;
}
