// systemd, its bus and logind in a node sandbox, where "power off" is a unit that does nothing.

import { itNeeding, type Need } from "@lenj/base/testing";
import { NodeSandbox, nodeNeeds } from "../../testing/node-sandbox.js";

jest.setTimeout(120_000);

const needs: Need[] = [...nodeNeeds("containerd"), "systemd"];
let node: NodeSandbox;
beforeAll(async () => {
  node = await NodeSandbox.start({ init: "systemd" });
});
afterAll(() => node?.close());

const shell = async (script: string, ...args: string[]): Promise<string> => (await node.run("sh", "-c", script, "sh", ...args)).text.trim();
const until = (script: string, expected: RegExp): Promise<string> =>
  node.until(
    () => shell(script),
    (text) => expected.test(text),
  );

const units = {
  "dbus.socket": "[Socket]\nListenStream=/run/dbus/system_bus_socket",
  "dbus.service": "[Service]\nExecStart=/usr/bin/dbus-daemon --system --address=systemd: --nofork --nopidfile",
  "logind.service": "[Service]\nBusName=org.freedesktop.login1\nExecStart=/lib/systemd/systemd-logind",
  "poweroff.target": "",
};

const kubelet = `
  import { delayShutdown } from "${new URL("./logind.js", import.meta.url).href}";
  const warn = (message, fields) => console.log(message, JSON.stringify(fields));
  const stop = delayShutdown(900, { warn }, () => console.log("ending pods"));
  process.on("SIGUSR2", stop);`;

itNeeding(needs, "has a shutdown wait until the pods have ended, and says when logind allows too little time for that", async () => {
  for (const [name, text] of Object.entries(units))
    await shell('printf "[Unit]\\nDefaultDependencies=no\\n%s\\n" "$2" > /run/lenj-units/$1', name, text);
  await shell('mkdir -p /run/systemd/logind.conf.d; printf "[Login]\\nInhibitDelayMaxSec=600\\n" > /run/systemd/logind.conf.d/lenj.conf');
  // Neither the host's keys and screens nor its notes of users are for this logind.
  await shell(
    "mkdir -p /run/lenj-none; for d in /dev/input /dev/dri /var/lib/systemd; do [ ! -d $d ] || mount --bind /run/lenj-none $d; done",
  );
  expect(await shell("systemctl daemon-reload && systemctl start dbus.socket dbus.service logind.service")).toBe("");
  const pid = await shell('"$1" --input-type=module --eval "$2" > /run/lenj-said 2>&1 & echo $!', process.execPath, kubelet);
  await until("systemd-inhibit --list", /^kubelet .* shutdown .* delay/m);
  await until("cat /run/lenj-said", /raise InhibitDelayMaxSec in logind.conf {"allowedSeconds":600,"neededSeconds":900}$/);

  expect(await shell("busctl call org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager PowerOff b false")).toBe(
    "",
  );
  await until("cat /run/lenj-said", /\nending pods$/);
  expect(await shell("systemctl is-active poweroff.target")).toBe("inactive");
  await shell(`kill -USR2 ${pid}`);
  await until("systemctl show poweroff.target --property=ActiveEnterTimestampMonotonic", /=[1-9]/);
});
