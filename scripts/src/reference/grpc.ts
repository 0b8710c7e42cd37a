// The reference of Lenj's own gRPC services, from the comments in their .proto files.
import { readdirSync, readFileSync } from "node:fs";
import protobuf from "protobufjs";
import { code, prose, table } from "./markdown.js";

/** Documented in full. The per-kind services all have the same methods, and are only listed. */
const detailed: readonly string[] = ["lenj.lab.v1", "lenj.api.v1"];

export function grpcReference(root: string): string[] {
  const all = new protobuf.Root();
  const files = readdirSync(`${root}proto/lenj`, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".proto"));
  for (const name of files.sort())
    protobuf.parse(readFileSync(`${root}proto/lenj/${name}`, "utf8"), all, { keepCase: true, alternateCommentMode: true });
  const perKind = new Map<string, string[]>();
  for (const { name, parent } of descendants(all).filter((each) => each instanceof protobuf.Service)) {
    const scope = parent?.fullName.slice(1) ?? "";
    if (!scope.startsWith("lenj.lab.") && !detailed.includes(scope)) perKind.set(scope, [...(perKind.get(scope) ?? []), name]);
  }
  return [
    "# gRPC API",
    "The definitions are in `proto/lenj/`. [Use the gRPC API](../how-to/grpc.md) shows how to connect, and explains errors, retries and watches.",
    ...detailed.flatMap((name) => [`## ${name}`, ...descendants(all.lookup(name) as protobuf.Namespace).flatMap(describe)]),
    "## Services for built-in kinds",
    ...table(
      ["Package", "Services"],
      [...perKind].map(([scope, services]) => [code(scope), services.join(", ")]),
    ),
  ];
}

function descendants(namespace: protobuf.Namespace): protobuf.ReflectionObject[] {
  return namespace.nestedArray.flatMap((child) => [child, ...(child instanceof protobuf.Namespace ? descendants(child) : [])]);
}

function describe(item: protobuf.ReflectionObject): string[] {
  const head = (kind: string): string[] => [`### ${kind} ${item.fullName.split(".").slice(4).join(".")}`, prose(item.comment ?? "")];
  if (item instanceof protobuf.Service) {
    const side = (type: string, isStream: boolean | undefined): string => code(isStream === true ? `stream ${type}` : type);
    const rows = item.methodsArray.map((method) => [
      code(method.name),
      side(method.requestType, method.requestStream),
      side(method.responseType, method.responseStream),
      method.comment ?? "",
    ]);
    return [...head("service"), ...table(["Method", "Request", "Response", "Description"], rows)];
  }
  if (item instanceof protobuf.Type) {
    const rows = item.fieldsArray.map((field) => [code(field.name), code(typeOf(field)), field.comment ?? ""]);
    return [...head("message"), ...table(["Field", "Type", "Description"], rows)];
  }
  if (!(item instanceof protobuf.Enum)) return [];
  const rows = Object.keys(item.values).map((name) => [code(name), item.comments[name] ?? ""]);
  return [...head("enum"), ...table(["Value", "Description"], rows)];
}

function typeOf(field: protobuf.Field): string {
  if (field instanceof protobuf.MapField) return `map<${field.keyType}, ${field.type}>`;
  if (field.repeated) return `repeated ${field.type}`;
  // proto3 represents an optional field as a oneof whose name begins with an underscore.
  if (field.partOf) return field.partOf.name.startsWith("_") ? `optional ${field.type}` : `${field.type} (oneof ${field.partOf.name})`;
  return field.type;
}
