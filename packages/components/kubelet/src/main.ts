// lenj-kubelet: runs the pods that are bound to its node.
import { runComponent } from "@lenj/component-base";
import { component } from "./drivers/component.js";

void runComponent(component);
