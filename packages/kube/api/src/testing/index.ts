export { type Sample, samples } from "./samples.js";
