// The proxy: makes Services and other nodes' pods reachable from one node, and holds its pods to NetworkPolicies, by rules and routes of its kernel.
import { runComponent } from "@lenj/component-base";
import { component } from "./drivers/component.js";

void runComponent(component);
