import { unavailableInBrowser } from "@lenj/base";

export const hostname = (): never => unavailableInBrowser("start a kubelet without --hostname-override");
export const defaultNodeIPs = (): never => unavailableInBrowser("start a kubelet without --node-ip");
