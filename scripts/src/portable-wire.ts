// ts-proto generates code either for Node.js or without gRPC services. This makes its Node.js output run in browsers too.
import { before, editSource, replacing } from "./edit-source.js";

const portableCalls: Readonly<Record<string, string>> = { "Buffer.from": "copyBytes", "Buffer.alloc": "allocBytes" };
const makeClient = "makeGenericClientConstructor";

const serializer = /Buffer\.from\((\w+)\.encode\(value\)\.finish\(\)\)/g;

/** The types and the encodings do not change. */
export function portableWire(generated: string): string {
  const source = generated.replace(serializer, "encodeWire($1, value)");
  const code = editSource(source, "ts", (node) => {
    if (node.type === "ImportDeclaration" && node.source.value === "@grpc/grpc-js") {
      const types = node.specifiers.map(({ local }) => local.name).filter((name) => name !== makeClient);
      return replacing(node, `import type { ${types.join(", ")} } from "@grpc/grpc-js";\nimport { ${makeClient} } from "#grpc-client";`);
    }
    if (node.type !== "CallExpression") return undefined;
    const callee = source.slice(node.callee.start ?? 0, node.callee.end ?? 0);
    if (callee === makeClient) return before(node, "/* @__PURE__ */ ");
    return Object.hasOwn(portableCalls, callee) ? replacing(node.callee, portableCalls[callee] as string) : undefined;
  });
  return code === source
    ? source
    : `${code}\nimport { allocBytes, copyBytes } from "@lenj/base/bytes";\nimport { encodeWire } from "#encode";\n`;
}
