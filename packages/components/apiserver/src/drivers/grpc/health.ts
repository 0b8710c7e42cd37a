// grpc.health.v1 by hand: two messages of one field each do not need a library that loads .proto files at start.
// Source: https://github.com/grpc/grpc/blob/master/doc/health-checking.md.
import { status } from "@grpc/grpc-js";
import type { RpcDriver, RpcServerStream, ServerStreamHandler, UnaryHandler } from "@lenj/grpc";
import { CallFailure } from "../../grpc/service-errors.js";

/** Wire values of HealthCheckResponse.ServingStatus. */
const serving = 1;
const notServing = 2;
const serviceUnknown = 3;

/** An object, because grpc-js treats a request that decodes to "" as missing. */
interface HealthRequest {
  readonly service: string;
}

const definition = {
  check: {
    path: "/grpc.health.v1.Health/Check",
    requestStream: false,
    responseStream: false,
    requestDeserialize: decodeService,
    responseSerialize: encodeStatus,
  },
  watch: {
    path: "/grpc.health.v1.Health/Watch",
    requestStream: false,
    responseStream: true,
    requestDeserialize: decodeService,
    responseSerialize: encodeStatus,
  },
} as const;

/** Adds the service, which knows those of `names`; the result makes it answer NOT_SERVING from then on. */
export function addHealthService(driver: RpcDriver, names: readonly string[]): () => void {
  const known: ReadonlySet<string> = new Set(["", ...names]);
  let current = serving;
  const watchers = new Map<RpcServerStream<number>, string>();
  const statusOf = (service: string): number => (known.has(service) ? current : serviceUnknown);
  const check: UnaryHandler<HealthRequest, number> = ({ service }) => {
    if (!known.has(service)) throw new CallFailure(status.NOT_FOUND, "unknown service");
    return statusOf(service);
  };
  const watch: ServerStreamHandler<HealthRequest, number> = ({ service }, stream) => {
    watchers.set(stream, service);
    stream.onClose = () => watchers.delete(stream);
    stream.write(statusOf(service));
  };
  driver.addService(definition, { check, watch });
  return () => {
    current = notServing;
    for (const [stream, service] of watchers) stream.write(statusOf(service));
  };
}

/** Names are short: their length is one byte. */
function decodeService(bytes: Buffer): HealthRequest {
  return { service: bytes.length >= 2 && bytes[0] === 0x0a ? bytes.toString("utf8", 2, 2 + (bytes[1] as number)) : "" };
}

function encodeStatus(value: number): Buffer {
  return Buffer.from([0x08, value]);
}
