export { freePort, type MemberAddress } from "@lenj/base/testing";
export { EtcdProcess } from "./etcd-process.js";
export { leaderName } from "./leader.js";
export { LoopDisk, mebibytes } from "./loop-disk.js";
export * from "./portable.js";
export { eventually, StoreCluster } from "./store-process.js";
export { expectAllEverywhere, Writer } from "./writer.js";
