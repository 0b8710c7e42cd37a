// Cluster DNS: names of Services and pods, from the api-server's objects.
import { runComponent } from "@lenj/component-base";
import { component } from "./drivers/component.js";

void runComponent(component);
