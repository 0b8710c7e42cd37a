// One container on a virtual node that has no kubelet.

import { SeededRandom } from "@lenj/base";
import { decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import { ManualClock } from "@lenj/base/testing";
import { settle } from "@lenj/client/testing";
import { VirtualPods } from "../virtual-pods.js";

/** `source` defines the image. */
export async function startContainer(image: string, { source = "", env = {} as Record<string, string> } = {}) {
  const clock = new ManualClock();
  const pods = new VirtualPods({ clock, random: new SeededRandom(1) });
  if (source !== "") pods.images.define(image, source);
  const { runtime } = pods.addNode({ name: "node-1", address: "10.200.1.1", capacity: { cpu: "1", memory: "1Gi" } });
  /** Runs until no timer is left. */
  const finish = async <T>(work: Promise<T>): Promise<T> => {
    for (await settle(1); clock.nextDueInMs() !== undefined; await settle(1)) clock.advance(clock.nextDueInMs() ?? 0);
    return await work;
  };
  await runtime.updateRuntimeConfig("10.244.1.0/24");
  const dnsConfig = { servers: ["127.0.0.1"], searches: ["default.svc.cluster.local", "svc.cluster.local"] };
  const sandboxID = await finish(runtime.runPodSandbox({ dnsConfig }, ""));
  const envs = Object.entries(env).map(([key, value]) => ({ key, value: encodeUTF8(value) }));
  const id = await runtime.createContainer(sandboxID, { image: { userSpecifiedImage: image }, envs });
  await finish(runtime.startContainer(id));
  const found = runtime.find(id) as NonNullable<ReturnType<typeof runtime.find>>;
  return {
    images: pods.images,
    namespace: found.workload.namespace,
    outcome: () => ({ code: found.record.state === "exited" ? found.record.exitCode : undefined, log: found.workload.log.tail(100) }),
    stop: () => finish(runtime.stopContainer(id, 30)),
    async exec(...command: string[]) {
      const { exitCode, stdout, stderr } = await finish(runtime.execSync(id, command, 0));
      return { code: exitCode, stdout: decodeUTF8(stdout), stderr: decodeUTF8(stderr) };
    },
  };
}
