// ts-proto generates code either for Node.js or without gRPC services. This makes its Node.js output run in browsers too.

/** The types do not change, nor does anything at run time on Node.js. */
export function portableWire(source: string): string {
  const code = source
    .replaceAll("Buffer.from(", "copyBytes(")
    .replaceAll("Buffer.alloc(", "allocBytes(")
    .replaceAll("= makeGenericClientConstructor(", "= /* @__PURE__ */ makeGenericClientConstructor(")
    .replace(/^import \{([^}]*)\} from "@grpc\/grpc-js";/m, (_, names: string) => {
      const types = names.replace(/\btype |\s*makeGenericClientConstructor,/g, "");
      return `import type {${types}} from "@grpc/grpc-js";\nimport { makeGenericClientConstructor } from "#grpc-client";`;
    });
  return code === source ? source : code.replace(/^import /m, 'import { allocBytes, copyBytes } from "@lenj/base/bytes";\nimport ');
}
