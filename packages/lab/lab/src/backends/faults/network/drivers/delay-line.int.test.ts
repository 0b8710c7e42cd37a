// Real packets between two network namespaces of the test's own.
import { spawnSync } from "node:child_process";

const program = `
  import { execSync, spawn } from "node:child_process";
  import { randomBytes } from "node:crypto";
  import { createSocket } from "node:dgram";
  import { once } from "node:events";
  import { readFileSync } from "node:fs";
  import { connect } from "node:net";
  import { startDelayLine } from ${JSON.stringify(new URL("./delay-line.js", import.meta.url).href)};
  execSync(\`set -e; mount -t tmpfs tmpfs /run; ip netns add far; ip link add h0 type veth peer name eth0 netns far
    ip addr add 10.9.0.1/24 dev h0; ip link set h0 up; ip -n far addr add 10.9.0.2/24 dev eth0; ip -n far link set eth0 up\`);
  const echo = 'dgram.createSocket("udp4", function (m, r) { this.send(m, r.port, r.address); }).bind(80); net.createServer((socket) => socket.pipe(socket)).listen(80, () => console.log())';
  const server = spawn("nsenter", ["--net=/run/netns/far", process.execPath, "-e", echo]);
  await once(server.stdout, "data");
  const socket = connect(80, "10.9.0.2");
  const ask = async () => { const startedMs = performance.now(); socket.write("?"); await once(socket, "data"); return performance.now() - startedMs; };
  await ask();
  const seen = {};

  const both = [await startDelayLine("h0", 20), await startDelayLine("eth0", 20, "far")];
  seen.bothWaysMs = Math.min(await ask(), await ask(), await ask());
  const bytes = randomBytes(2_000_000);
  seen.isWhole = Buffer.concat(await connect(80, "10.9.0.2").end(bytes).toArray()).equals(bytes);
  for (const line of both) await line.close();

  const [slow, datagrams] = [await startDelayLine("h0", 999), createSocket("udp4")];
  const echoed = once(datagrams, "message");
  await new Promise((resolve) => datagrams.send("held", 80, "10.9.0.2", resolve));
  await slow.bypass();
  seen.held = String((await echoed)[0]);
  await slow.close();

  await startDelayLine("h0", 999);
  seen.intoNextSecondMs = await ask();
  const children = readFileSync("/proc/self/task/1/children", "utf8").trim().split(" ").map(Number);
  process.kill(Math.max(...children), "SIGKILL");
  while (String(execSync("nft list tables")) !== "") await new Promise(setImmediate);
  await ask();
  seen.left = String(execSync("ip link show type tun; ip -n far link show type tun; ip netns exec far nft list tables"));
  console.log(JSON.stringify(seen));
  process.exit(0);`;

it("holds every packet up, changes none, and leaves a whole link when it is closed or killed", () => {
  const own = [...(process.getuid?.() === 0 ? [] : ["--map-root-user"]), "--net", "--mount", "--pid", "--kill-child", "--mount-proc"];
  const { stdout, stderr } = spawnSync("unshare", [...own, process.execPath, "--input-type=module", "-e", program], {
    encoding: "utf8",
    timeout: 50_000,
    killSignal: "SIGKILL",
    env: { PATH: `${process.env["PATH"]}:/usr/sbin:/sbin` },
  });
  expect(stderr).toBe("");
  const seen = JSON.parse(String(stdout));
  expect(seen).toMatchObject({ isWhole: true, held: "held", left: "" });
  expect(seen.bothWaysMs).toBeGreaterThanOrEqual(40);
  expect(seen.intoNextSecondMs).toBeGreaterThanOrEqual(999);
}, 60_000);
