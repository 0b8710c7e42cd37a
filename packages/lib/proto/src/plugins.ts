// Door to the protocols of programs that work beside a kubelet (proto/plugins): how they register, storage drivers (CSI) and device
// drivers (DRA).
export * as csi from "./gen/wire/plugins/csi/csi.js";
export * as dra from "./gen/wire/plugins/dra/api.js";
export * as registration from "./gen/wire/plugins/registration/api.js";
