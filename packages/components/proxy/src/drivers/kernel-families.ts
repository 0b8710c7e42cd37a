import { existsSync } from "node:fs";
import { type IPFamily, ipFamilies } from "../core/ip-family.js";

/** Families that this kernel knows. */
export const kernelFamilies: readonly IPFamily[] = existsSync("/proc/net/if_inet6") ? ipFamilies : ["IPv4"];
