// Preloaded into every process of a process lab: puts it on the lab's network, and ends it when the supervisor is gone.
import { existsSync } from "node:fs";
import { connect } from "node:net";
import { socketAddress } from "../api/drivers/socket-address.js";
import { type AgentMessage, exchangeMessages, type SupervisorMessage } from "../backends/process/drivers/agent-protocol.js";
import { type Route, redirectConnections, redirectListeners } from "../backends/process/drivers/redirect-sockets.js";

const pausePollMs = 20;

const { LENJ_AGENT_SOCKET: path = "", LENJ_AGENT_HOST: host = "" } = process.env;
// It keeps the process alive only while a connection waits for its route.
const socket = connect(socketAddress(path)).unref();
const waiting = new Map<number, (route: Route) => void>();
let lastID = 0;

const send = exchangeMessages<SupervisorMessage, AgentMessage>(socket, (message) => {
  if (message.type === "route") {
    waiting.get(message.id)?.(message.route);
    waiting.delete(message.id);
    if (waiting.size === 0) socket.unref();
  } else if (message.type === "pause") {
    const never = new Int32Array(new SharedArrayBuffer(4));
    while (existsSync(message.whileExists)) Atomics.wait(never, 0, 0, pausePollMs);
  } else if (!process.emit(message.signal, message.signal)) process.exit(1);
});
socket.once("close", () => {
  process.stderr.write("Exiting: the lab's supervisor is gone\n");
  process.exit(1);
});

send({ type: "hello", host, pid: process.pid });
redirectListeners((endpoint, localPort) => send({ type: "listen", endpoint, localPort }));
redirectConnections(
  (endpoint) =>
    new Promise((resolve) => {
      waiting.set(++lastID, resolve);
      socket.ref();
      send({ type: "connect", id: lastID, endpoint });
    }),
);
