// gRPC server reflection for any server: tells tools which services there are and what their messages look like.
// Source: https://github.com/grpc/grpc/blob/master/doc/server-reflection.md.
import { status } from "@grpc/grpc-js";
import {
  type ServerReflectionRequest as Request,
  type ServerReflectionResponse as Response,
  ServerReflectionService,
} from "./gen/wire/grpc/reflection/v1/reflection.js";
import type { ServedFiles } from "./served-files.js";

export { apiDescriptorSet, labDescriptorSet } from "./gen/descriptors/served.js";

type Answer = NonNullable<Response["messageResponse"]>;

const { serverReflectionInfo: v1 } = ServerReflectionService;
/** Older tools know only v1alpha, which has the same messages. */
export const reflectionService = { v1, v1alpha: { ...v1, path: v1.path.replace("v1", "v1alpha") } };

/** The server's side of one call of either method. */
export interface ReflectionCall {
  onMessage(request: Request): void;
  onHalfClose(): void;
}
export type Reflection = (stream: { write(response: Response): unknown; end(): unknown }) => ReflectionCall;

/** `names`: the services that it lists, beside itself. The first call decodes `descriptorSet`. */
export function createReflection(descriptorSet: string, names: readonly string[]): Reflection {
  let files: Promise<ServedFiles> | undefined;
  const load = async (): Promise<ServedFiles> => new (await import("./served-files.js")).ServedFiles(descriptorSet);
  const services = [...names, "grpc.reflection.v1.ServerReflection"].sort();
  return (stream) => {
    const sent = new Set<string>();
    files ??= load();
    const loaded = files;
    return {
      onMessage: (request) =>
        void loaded.then((all) =>
          stream.write({ validHost: request.host, originalRequest: request, messageResponse: answerTo(request, all, { services, sent }) }),
        ),
      onHalfClose: () => void loaded.then(() => stream.end()),
    };
  };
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
