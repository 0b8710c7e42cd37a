// The kernel's side of the pods' network: routes to other nodes' pods, and the node's address for pods that talk to the outside.
import { readFileSync } from "node:fs";
import { attempt } from "@lenj/base";
import { NftTables } from "@lenj/component-base";
import { rangeOf, wordsOf } from "../core/ip-family.js";
import { formatPodMasquerade, formatRouteChanges, podTableName, type RouteSet, routeProtocol } from "../core/route-plan.js";
import { feed } from "./commands.js";
import { kernelFamilies } from "./kernel-families.js";

export class PodNetwork {
  /** Undefined: what is installed is unknown. */
  #routes: RouteSet | undefined;
  /** The kernel's routing tables from before `#routes` was last read. While they are the same, `ip` need not run. */
  #tables: string | undefined;
  #isMasquerading = false;

  /** `clusterCIDR`: one range, or one a family. */
  constructor(readonly clusterCIDR: string) {}

  /** Returns whether anything was changed. */
  async sync(desired: RouteSet): Promise<boolean> {
    if (!this.#isMasquerading) await new NftTables().execute(this.#masquerade());
    this.#isMasquerading = true;
    this.#routes ??= await readOwnRoutes();
    const batch = formatRouteChanges(this.#routes, desired);
    if (batch === "") return false;
    this.#routes = undefined;
    this.#tables = undefined;
    await feed("ip", ["-batch", "-"], batch);
    this.#routes = desired;
    return true;
  }

  canaries(): string[] {
    const families = kernelFamilies.filter((family) => rangeOf(this.clusterCIDR, family) !== "");
    return families.map((family) => `${wordsOf[family].ip} ${podTableName} nat-postrouting`);
  }

  /** The next sync reads the routes again if any has changed, and with `includesTables` replaces the tables. */
  forget(includesTables: boolean): void {
    const tables = readRoutingTables();
    if (tables === undefined || tables !== this.#tables) this.#routes = undefined;
    this.#tables = tables;
    if (includesTables) this.#isMasquerading = false;
  }

  #masquerade(): string {
    return kernelFamilies.map((family) => formatPodMasquerade(rangeOf(this.clusterCIDR, family), family)).join("");
  }
}

const readRoutingTables = (): string | undefined =>
  attempt(() => kernelFamilies.map((family) => readFileSync(`/proc/net/${family === "IPv4" ? "route" : "ipv6_route"}`, "utf8")).join());

async function readOwnRoutes(): Promise<RouteSet> {
  const texts = await Promise.all(
    kernelFamilies.map((family) =>
      feed("ip", ["-json", family === "IPv4" ? "-4" : "-6", "route", "show", "proto", String(routeProtocol)], ""),
    ),
  );
  const routes = texts.flatMap((text) => (text.trim() === "" ? [] : (JSON.parse(text) as { dst: string; gateway?: string }[])));
  return new Map(routes.map((route) => [route.dst, route.gateway ?? ""]));
}
