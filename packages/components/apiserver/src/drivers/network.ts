// The default drivers of the ports that need sockets.
export { serveScriptedExec } from "../proxy/scripted-exec.js";
export { socketRelay } from "./http/relay.js";
