// The door to text that people write: `@lenj/apimachinery/yaml`.
export { decodeText } from "./decode-text.js";
export { onlyDocument, parseYAML, parseYAMLDocuments, readJSON, type YAMLDocument } from "./read.js";
export { resolvePlain } from "./scalar.js";
export { parseUserFile, typedTextOf } from "./user-file.js";
export { formatYAML } from "./write.js";
export { YAMLError } from "./yaml-error.js";
