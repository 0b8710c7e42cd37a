export { createEtcdClient } from "./drivers/create-etcd-client.js";
export * from "./portable.js";
