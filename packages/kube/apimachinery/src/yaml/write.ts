// JSON data as YAML that readers of YAML 1.1 and 1.2 take for the same: a text such as "yes", "0400" or "1_000" stands in quotes.
import loadYAMLLibrary from "./library.cjs";
import { resolvePlain } from "./scalar.js";

export function formatYAML(value: unknown): string {
  const { Document, visit } = loadYAMLLibrary();
  const document = new Document(value, { version: "1.1", aliasDuplicateObjects: false });
  // The library would write the key "<<" without quotes, as a merge.
  document.schema.tags = document.schema.tags.filter(({ tag }) => tag !== "tag:yaml.org,2002:merge");
  visit(document, {
    Scalar(_key, node) {
      if (typeof node.value === "string" && resolvePlain(node.value).tag !== "!!str") node.type = "QUOTE_DOUBLE";
    },
  });
  return document.toString({ lineWidth: 0, indentSeq: false, directives: false });
}
