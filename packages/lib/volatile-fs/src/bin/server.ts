// The process that serves the volumes of a VolumeServer.
import { messageOf } from "@lenj/base";
import type { Call, Result } from "../drivers/server.js";
import { LocalVolume } from "../drivers/volume.js";

const volumes = new Map<number, LocalVolume>();

async function execute({ volume: id, method, args }: Call): Promise<unknown> {
  if (method === "open") return void volumes.set(id, await LocalVolume.open(String(args[0])));
  const volume = volumes.get(id);
  if (volume === undefined) throw new Error("the volume is closed");
  if (method === "cut" || method === "close") volumes.delete(id);
  return await Reflect.apply(volume[method], volume, args);
}

// The kernel has applied the callers' umask already.
process.umask(0);
// process.exit would wait for the workers, which block in a read.
process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
process.on("message", (call: Call) => {
  const send = (result: Result): unknown => process.send?.(result);
  execute(call).then(
    (value) => send({ id: call.id, value }),
    (error: unknown) => send({ id: call.id, error: messageOf(error) }),
  );
});
