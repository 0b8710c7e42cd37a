// The page of `lenj dashboard`: the app on a WebSocket that reconnects.
import { type Reply, serviceRestart } from "../protocol/calls.js";
import { DataSource } from "../protocol/source.js";
import { withStorage } from "./app/storage.js";
import { mountDashboard } from "./mount.js";

const reconnectMs = 2_000;
const source = new DataSource();

// The token moves from the URL to this origin's storage (A3 in model/access.ts).
const given = new URLSearchParams(location.search).get("socketToken");
if (given !== null)
  withStorage((storage) => {
    storage.setItem("token", given);
    history.replaceState(null, "", `/${location.hash}`);
  });

function connect(): void {
  const token = withStorage((storage) => storage.getItem("token")) ?? given;
  const socket = new WebSocket(`ws://${location.host}/socket?token=${token}`);
  socket.onopen = () => source.connect((request) => socket.readyState === WebSocket.OPEN && socket.send(JSON.stringify(request)));
  socket.onmessage = ({ data }) => source.receive(JSON.parse(data as string) as Reply);
  socket.onclose = ({ code }) => {
    if (code === serviceRestart) return connect();
    source.disconnect();
    setTimeout(connect, reconnectMs);
  };
}

connect();
mountDashboard(document.body, source, { lostText: "Run `lenj dashboard` again and open the URL that it prints." });
