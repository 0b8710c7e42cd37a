export { checkBoltFile } from "./integrity.js";
export type { BoltFile } from "./layout.js";
export { BoltReader } from "./reader.js";
export { type BoltRow, type BoltSourceBucket, boltFilePages, planBoltFile } from "./writer.js";
