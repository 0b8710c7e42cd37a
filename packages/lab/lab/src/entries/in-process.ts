// A lab on the in-process cluster.
export { type InProcessLab, startInProcessLab } from "../backends/in-process/drivers/in-process-lab.js";
