// The scheduler: gives every pod without a node the best node that takes it.
import { runComponent } from "@lenj/component-base";
import { component } from "./drivers/component.js";

void runComponent(component);
