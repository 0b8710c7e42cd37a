// Who may use the server of `lenj dashboard`.
import { once } from "node:events";
import { WebSocket } from "ws";
import { type Dashboard, startDashboard } from "./dashboard.js";
import { describeLab, Lab } from "./lab.js";

describeLab("the dashboard's server", () => {
  let dashboard: Dashboard;
  let origin: string;
  let token: string;
  let cookie: string;
  const connect = (given: string, headers: Record<string, string>): WebSocket =>
    new WebSocket(`${origin}/socket?token=${given}`, { headers });

  beforeAll(async () => {
    dashboard = await startDashboard((await Lab.shared()).state);
    [origin = "", token = ""] = dashboard.address.split("/?token=");
    cookie = (await fetch(dashboard.address, { redirect: "manual" })).headers.get("set-cookie")?.split(";")[0] ?? "";
  }, 180_000);

  afterAll(() => dashboard?.close(), 60_000);

  it("needs the token, and serves only its own page", async () => {
    const ask = async (path: string, headers: Record<string, string>): Promise<number> =>
      (await fetch(`${origin}${path}`, { headers })).status;
    for (const path of ["/", "/page/main.js", "/style.css", "/icon.svg"])
      expect([await ask(path, {}), await ask(path, { cookie })]).toEqual([401, 200]);
    expect([await ask("//", {}), await ask("//", { cookie })]).toEqual([401, 404]);
    expect(await ask("/page/../main.js", { cookie })).toBe(404);
    expect(await ask("/", { cookie, origin: "http://example.org" })).toBe(403);
    expect(await ask("/", { cookie, origin })).toBe(200);
    expect((await fetch(origin, { headers: { cookie } })).headers.get("content-security-policy")).toMatch(/^default-src 'self';/);
  }, 60_000);

  it("opens a WebSocket only with the token and its own Host and Origin", async () => {
    const refused = (socket: WebSocket, code: number) =>
      expect(once(socket, "open")).rejects.toThrow(`Unexpected server response: ${code}`);
    await refused(connect("", { origin }), 401);
    await refused(connect(cookie.split("=")[1] ?? "", { origin, cookie }), 401);
    await refused(connect(token, { cookie }), 403);
    await refused(connect(token, { origin: "http://example.org" }), 403);
    await refused(connect(token, { origin: "http://example.org", host: "example.org" }), 403);
    const socket = connect(token, { origin });
    await once(socket, "open");
    socket.send(
      JSON.stringify({ channel: "read", id: 1, type: "call", name: "readYAML", params: { group: "", kind: "Node", name: "node-1" } }),
    );
    expect(String(await once(socket, "message"))).toContain("kind: Node");
    socket.send("{");
    expect((await once(socket, "close"))[0]).toBe(1007);
  }, 60_000);
});
