// The client's side of exchange.ts.
import { apiErrorFromBody, unavailableError } from "@lenj/client";
import { type ExecRequest, type RawResponse, type RawTransport, readBody } from "@lenj/client/raw/transport";
import type { Frame, FramedRequest } from "./exchange.js";

export function rawTransportOf(send: (request: FramedRequest) => AsyncGenerator<Frame, void>): RawTransport {
  return {
    request: (request) => responseOf(send(request)),
    exec: async (exec) => {
      const { headers = {}, signal } = exec;
      const frames = send({ method: "POST", path: execPath(exec), headers, exec, ...(signal && { signal }) });
      const response = await responseOf(frames);
      if (response.status !== 101) throw apiErrorFromBody(response.status, await readBody(response));
      for await (const frame of frames) {
        if (typeof frame === "string") exec.stdout(frame);
        else if ("stderr" in frame) exec.stderr(frame.stderr);
        else if ("exitCode" in frame) return frame.exitCode;
      }
      throw unavailableError("unexpected EOF");
    },
  };
}

async function responseOf(frames: AsyncGenerator<Frame, void>): Promise<RawResponse> {
  const { value: head } = await frames.next();
  if (typeof head !== "object" || !("status" in head)) throw unavailableError("unexpected EOF");
  return { ...head, body: frames as AsyncIterable<string> };
}

function execPath({ namespace, pod, container = "", command, stdin, tty = false }: ExecRequest): string {
  const query = new URLSearchParams({ container, stdin: `${stdin !== undefined}`, stdout: "true", stderr: `${!tty}`, tty: `${tty}` });
  for (const part of command) query.append("command", part);
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/exec?${query.toString()}`;
}
