// A power-off that overtakes the kubelet's messages.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { request } from "node:http";
import { json } from "node:stream/consumers";
import { describeNeeding, stop } from "@lenj/base/testing";
import { volumeSocket } from "@lenj/component-base";
import { NodeVolumes } from "./node-volumes.js";

describeNeeding(["root", "namespaces", "fuse"], "the volumes of a node that loses power", () => {
  const cut = { type: "power-off", target: "node-1", lose: "all" } as const;
  const use = { type: "use", podUID: "1", namespace: "a", name: "pvc/a/data", path: "/run/data", target: "/run/view", isWritable: true };
  let init: ChildProcess;
  let onOpen = (): void => {};
  let volumes: NodeVolumes;
  const send = async (message: object) => {
    const sent = request({ socketPath: `/proc/${init.pid}/root${volumeSocket}`, method: "POST", agent: false }).end(
      JSON.stringify(message),
    );
    return await json((await once(sent, "response"))[0]);
  };
  const powerOff = async () => {
    await volumes.onUnplugged("node-1");
    await volumes.onPoweredOff("node-1");
    return volumes.takeCut("node-1").volumes;
  };

  beforeEach(async () => {
    const script = "mount -t tmpfs lenj /run; mkdir /run/lenj /run/data /run/view; echo; exec sleep 600";
    init = spawn("unshare", ["--mount", "--propagation=private", "sh", "-ec", script]);
    await once(init.stdout as NodeJS.ReadableStream, "data");
    onOpen = () => {};
    const readRequests = () => {
      onOpen();
      return [""];
    };
    volumes = new NodeVolumes({ areAllVolatile: false, isGone: () => true, readRequests });
    await volumes.onPoweredOn("node-1", Number(init.pid), true);
  });
  afterEach(() => stop(init, "SIGKILL"));

  it("do not include one that was still being set up", async () => {
    await send(use);
    await send({ type: "release", podUID: "1" });
    onOpen = () => void volumes.beginCut(cut).then(() => init.kill("SIGKILL"));
    expect(await send({ ...use, podUID: "2" })).toEqual({ error: "node-1 is powered off" });
    expect(await powerOff()).toMatchObject([{ volume: "pvc/a/data", spared: expect.stringContaining("it was unmounted") }]);
  }, 60_000);

  it("are not saved by a later unmount", async () => {
    expect(await send(use)).toEqual({ isMounted: true });
    await once(spawn("sh", ["-c", `echo 1 > /proc/${init.pid}/root/run/view/file`]), "exit");
    await volumes.beginCut(cut);
    expect(await send({ type: "release", podUID: "1" })).toEqual({ error: "node-1 is powered off" });
    expect(await powerOff()).toEqual([expect.not.objectContaining({ spared: expect.anything() })]);
  }, 60_000);
});
