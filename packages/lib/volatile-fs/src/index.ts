export type { Loss } from "./core/disk-cache.js";
export { fileSystemType } from "./drivers/holder.js";
export { VolumeServer } from "./drivers/server.js";
export type { VolatileVolume } from "./drivers/volume.js";
