// The proxy without a process around it, for tests and for whoever puts a cluster together.
export { Proxy, type ProxyOptions } from "./drivers/proxy.js";
