import type { Server, Socket } from "node:net";

/** Call it before `server` listens. The result closes the server and destroys its connections, also upgraded ones and unfinished handshakes. */
export function closerOf(server: Server): () => Promise<void> {
  const sockets = new Set<Socket>();
  server.on("connection", (socket) => sockets.add(socket.once("close", () => sockets.delete(socket))));
  return () =>
    new Promise((resolve) => {
      server.close(() => resolve());
      for (const socket of sockets) socket.destroy();
    });
}
