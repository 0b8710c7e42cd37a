// The protocols of programs that work beside a kubelet (proto/plugins): registration, CSI drivers, DRA drivers and device plugins.
export * as csi from "./gen/wire/plugins/csi/csi.js";
export * as devicePlugin from "./gen/wire/plugins/device-plugin/api.js";
export * as dra from "./gen/wire/plugins/dra/api.js";
export * as draHealth from "./gen/wire/plugins/dra-health/api.js";
export * as registration from "./gen/wire/plugins/registration/api.js";
