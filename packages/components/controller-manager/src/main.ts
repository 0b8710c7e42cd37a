// The controller-manager: every control loop of the cluster in one process, of which one of several is active.
import { runComponent } from "@lenj/component-base";
import { component } from "./drivers/component.js";

void runComponent(component);
