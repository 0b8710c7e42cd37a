#!/usr/bin/env node
// The embedded container runtime: a CRI server for one node.
import { runComponent } from "@lenj/component-base";
import { component } from "./drivers/component.js";

await runComponent(component);
