// gRPC server reflection: tells tools which services there are and what their messages look like. The compiled files are loaded by the first
// client that asks.
// Source: https://github.com/grpc/grpc/blob/master/doc/server-reflection.md.
import { status } from "@grpc/grpc-js";
import type { DuplexHandler, RpcDriver } from "@lenj/grpc";
import { reflection } from "@lenj/proto/lenj";
import type { ServedFiles } from "@lenj/proto/served-files";

type Request = reflection.ServerReflectionRequest;
type Response = reflection.ServerReflectionResponse;
type Answer = NonNullable<Response["messageResponse"]>;

const health = "grpc.health.v1.Health";
const versions = ["v1", "v1alpha"] as const;

/** `names`: the services that it tells of, beside health and itself. */
export function addReflectionService(driver: RpcDriver, names: readonly string[]): void {
  let files: Promise<ServedFiles> | undefined;
  const load = async (): Promise<ServedFiles> => new (await import("@lenj/proto/served-files")).ServedFiles();
  const services = [...names, health, ...versions.map((version) => `grpc.reflection.${version}.ServerReflection`)].sort();
  for (const version of versions) {
    const { serverReflectionInfo: method } = reflection.ServerReflectionService;
    const path = method.path.replace("v1", version);
    const serverReflectionInfo: DuplexHandler<Request, Response> = (stream) => {
      const sent = new Set<string>();
      files ??= load();
      const loaded = files;
      stream.onMessage = (request) =>
        void loaded.then((all) =>
          stream.write({
            validHost: request.host,
            originalRequest: request,
            messageResponse: answerTo(request, all, { services, sent }),
          }),
        );
      stream.onHalfClose = () => void loaded.then(() => stream.end());
    };
    driver.addService({ serverReflectionInfo: { ...method, path } }, { serverReflectionInfo });
  }
}

function answerTo(
  { messageRequest: asked }: Request,
  files: ServedFiles,
  { services, sent }: { readonly services: readonly string[]; readonly sent: Set<string> },
): Answer {
  const refuse = (errorMessage: string, errorCode = status.NOT_FOUND): Answer => ({
    $case: "errorResponse",
    value: { errorCode, errorMessage },
  });
  const fileNamed = (name: string | undefined, what: string): Answer => {
    const found = name === undefined ? undefined : files.read(name, sent);
    if (found === undefined) return refuse(`${what} not found`);
    return { $case: "fileDescriptorResponse", value: { fileDescriptorProto: found.map((bytes) => Buffer.from(bytes)) } };
  };
  switch (asked?.$case) {
    case "listServices":
      return { $case: "listServicesResponse", value: { service: services.map((name) => ({ name })) } };
    case "fileByFilename":
      return fileNamed(asked.value, asked.value);
    case "fileContainingSymbol":
      return fileNamed(files.fileOf(asked.value), asked.value);
    case "fileContainingExtension": {
      const { containingType, extensionNumber } = asked.value;
      return fileNamed(files.extensionsOf(containingType)?.get(extensionNumber), `extension ${extensionNumber} of ${containingType}`);
    }
    case "allExtensionNumbersOfType": {
      const numbers = files.extensionsOf(asked.value);
      if (numbers === undefined && files.fileOf(asked.value) === undefined) return refuse(`${asked.value} not found`);
      return { $case: "allExtensionNumbersResponse", value: { baseTypeName: asked.value, extensionNumber: [...(numbers?.keys() ?? [])] } };
    }
    case undefined:
      return refuse("the reflection request is empty", status.INVALID_ARGUMENT);
  }
}
