export { ManualClock } from "../time/manual-clock.js";
export { writeContainerdFiles } from "./containerd.js";
export { eventually } from "./eventually.js";
export { freePort } from "./free-port.js";
export { readGoldenCases } from "./golden.js";
export { writeImageArchive } from "./image-archive.js";
export { describeNeeding, itNeeding, labNeeds, type Need, unmetNeeds } from "./needs.js";
export { freeMemberAddress, type MemberAddress, memberFlags, spawnLogged, stop } from "./processes.js";
export { temporaryDirectory } from "./temporary-directory.js";
