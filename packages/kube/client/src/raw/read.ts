// GET requests through a RawTransport.
import { type Discovery, type GroupDiscoveryList, parseDiscovery } from "../discovery/discovery.js";
import { readError } from "./response-error.js";
import { type RawRequest, type RawResponse, type RawTransport, readBody } from "./transport.js";

/** Rejects with an ApiError unless the status is 200, or 204 as for the log of a pod without a node. */
export async function getRaw(transport: RawTransport, request: Omit<RawRequest, "method">): Promise<RawResponse> {
  const response = await transport.request({ ...request, method: "GET" });
  if (response.status !== 200 && response.status !== 204) throw await readError(response);
  return response;
}

export async function readDiscovery(transport: RawTransport, signal: AbortSignal): Promise<Discovery> {
  const headers = { accept: "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList" };
  const read = async (path: string): Promise<GroupDiscoveryList> =>
    JSON.parse(await readBody(await getRaw(transport, { path, headers, signal }))) as GroupDiscoveryList;
  return parseDiscovery(await Promise.all(["/api", "/apis"].map(read)));
}
