// The .proto files of what a server serves over gRPC, compiled, and where in them everything is: for server reflection.
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  type FieldDescriptorProto,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
} from "@bufbuild/protobuf/wkt";

export class ServedFiles {
  readonly #files = new Map<string, FileDescriptorProto>();
  /** File of each service, method, message, enum and extension by its full name. */
  readonly #fileOf = new Map<string, string>();
  /** File of each extension, by number, of each type that has some. */
  readonly #extensions = new Map<string, Map<number, string>>();

  /** `descriptorSet`: a FileDescriptorSet in base64. */
  constructor(descriptorSet: string) {
    for (const file of fromBinary(FileDescriptorSetSchema, Buffer.from(descriptorSet, "base64")).file) {
      this.#files.set(file.name, file);
      const add = (scope: string, name: string): string => {
        const full = `${scope}.${name}`;
        this.#fileOf.set(full, file.name);
        return full;
      };
      const addExtensions = (scope: string, extensions: readonly FieldDescriptorProto[]): void => {
        for (const { name, extendee, number } of extensions) {
          add(scope, name);
          const type = extendee.replace(/^\./, "");
          this.#extensions.set(type, (this.#extensions.get(type) ?? new Map<number, string>()).set(number, file.name));
        }
      };
      const addMessage = (scope: string, message: DescriptorProto): void => {
        const full = add(scope, message.name);
        for (const nested of message.nestedType) addMessage(full, nested);
        for (const { name } of message.enumType) add(full, name);
        addExtensions(full, message.extension);
      };
      for (const message of file.messageType) addMessage(file.package, message);
      for (const { name } of file.enumType) add(file.package, name);
      for (const { name, method } of file.service) {
        const service = add(file.package, name);
        for (const one of method) add(service, one.name);
      }
      addExtensions(file.package, file.extension);
    }
  }

  fileOf(symbol: string): string | undefined {
    return this.#fileOf.get(symbol);
  }

  extensionsOf(type: string): ReadonlyMap<number, string> | undefined {
    return this.#extensions.get(type);
  }

  /** Compiled, with all that it imports, itself first; without those in `sent`, to which they are added. Undefined for an unknown file. */
  read(name: string, sent: Set<string>): Uint8Array[] | undefined {
    const file = this.#files.get(name);
    if (file === undefined) return undefined;
    sent.add(name);
    const imported = file.dependency.filter((dependency) => !sent.has(dependency));
    return [toBinary(FileDescriptorProtoSchema, file), ...imported.flatMap((one) => (sent.has(one) ? [] : (this.read(one, sent) ?? [])))];
  }
}
