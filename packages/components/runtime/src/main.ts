// The embedded container runtime: a CRI server for one node.
import { runComponent } from "@lenj/component-base";
import { component } from "./drivers/component.js";

void runComponent(component);
