// A browser has no sockets. A simulation passes its own `relay` and `askKubelet` in the settings.
import { unavailableInBrowser } from "@lenj/base";
import type { Relay } from "../proxy/relay.js";

const refuse = async (): Promise<never> => unavailableInBrowser("open a network connection");

export const socketRelay = (): Relay => ({ request: refuse, upgrade: refuse, get: refuse, resolveHost: refuse });
export const serveScriptedExec = refuse;
