export { type DifferentialOptions, type DifferentialReport, runDifferential } from "./etcd-differential/run.js";
