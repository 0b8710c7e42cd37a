// gRPC health probe: grpc.health.v1.Health/Check. Loaded only by nodes that run a pod with one.

import { Client, credentials, Metadata, status } from "@grpc/grpc-js";
import { emulatedRelease, formatDurationNs } from "@lenj/base";
import { describeCRIError } from "../../cri/core/errors.js";
import type { ProbeOutcome } from "../prober.js";

/** HealthCheckResponse.ServingStatus. */
const serving = 1;

export async function probeGRPC(host: string, port: number, service: string, timeoutMs: number): Promise<ProbeOutcome> {
  const client = new Client(`${host}:${port}`, credentials.createInsecure(), {
    "grpc.enable_retries": 0,
    "grpc.enable_http_proxy": 0,
    "grpc.primary_user_agent": `kube-probe/${emulatedRelease()}`,
  });
  // A refused connection is tried again until the timeout.
  const [deadline, timeout] = [Date.now() + timeoutMs, formatDurationNs(BigInt(timeoutMs * 1e6))];
  if ((await new Promise<Error | undefined>((resolve) => client.waitForReady(deadline, resolve))) !== undefined) {
    client.close();
    const output = `timeout: failed to connect service "${host}:${port}" within ${timeout}: context deadline exceeded`;
    return { result: "failure", output };
  }
  return new Promise((resolve) => {
    const finish = (outcome: ProbeOutcome): void => {
      client.close();
      resolve(outcome);
    };
    client.makeUnaryRequest(
      "/grpc.health.v1.Health/Check",
      (name: string) => encodeRequest(name),
      (bytes: Buffer) => decodeStatus(bytes),
      service,
      new Metadata(),
      { deadline },
      (error, response) => {
        if (error === null) {
          if (response === serving) finish({ result: "success", output: "service healthy" });
          else
            finish({
              result: "failure",
              output: `service unhealthy (responded with ${JSON.stringify(statusNames[response ?? 0] ?? String(response))})`,
            });
        } else if (error.code === status.UNIMPLEMENTED)
          finish({
            result: "failure",
            output: `error: this server does not implement the grpc health protocol (grpc.health.v1.Health): ${error.details}`,
          });
        else if (error.code === status.DEADLINE_EXCEEDED)
          finish({ result: "failure", output: `timeout: health rpc did not complete within ${timeout}` });
        else finish({ result: "failure", output: `error: health rpc probe failed: ${describeCRIError(error)}` });
      },
    );
  });
}

const statusNames = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"];

// Field 1, a string; an empty one is not written.
function encodeRequest(service: string): Buffer {
  const text = Buffer.from(service, "utf8");
  const length = text.length < 0x80 ? [text.length] : [(text.length & 0x7f) | 0x80, text.length >> 7];
  return text.length === 0 ? Buffer.alloc(0) : Buffer.concat([Buffer.from([0x0a, ...length]), text]);
}

// Field 1, an enumeration of small numbers.
function decodeStatus(bytes: Buffer): number {
  return bytes[0] === 0x08 ? (bytes[1] ?? 0) : 0;
}
