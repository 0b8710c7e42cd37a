// What a node needs beside `Kubelet` to probe its containers and to serve their logs. Portable.
export { criDeadlineExceeded } from "./cri/core/errors.js";
export { withDefaultTag } from "./images/core/image-name.js";
export type { LogOptions } from "./logs/core/log-line.js";
export { chooseLogContainer, parseLogOptions } from "./logs/core/log-request.js";
export { runProbe } from "./probes/handlers.js";
export { getHTTP } from "./probes/http-get.js";
export type { ProbeNetwork } from "./probes/prober.js";
