// Runtimes that manage cgroups in ways of their own, asked over a real socket.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { Server, ServerCredentials, type sendUnaryData, status, type UntypedServiceImplementation } from "@grpc/grpc-js";
import { silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import * as wire from "@lenj/proto/cri";
import { CRIClient } from "../cri/drivers/cri-client.js";
import { RuntimeHealth } from "./runtime-health.js";

const answer =
  <T>(message: T) =>
  (_call: unknown, callback: sendUnaryData<T>): void =>
    callback(null, message);

const conditions = ["RuntimeReady", "NetworkReady"].map((type) => ({ type, status: true, reason: "", message: "" }));

async function problemsWith(runtimeConfig: UntypedServiceImplementation[string]): Promise<string[]> {
  const directory = mkdtempSync(`${tmpdir()}/lenj-runtime-health-`);
  const server = new Server();
  server.addService(wire.RuntimeServiceService, {
    version: answer(wire.VersionResponse.fromPartial({ runtimeName: "containerd", runtimeVersion: "2.1.0" })),
    status: answer(wire.StatusResponse.fromPartial({ status: { conditions } })),
    runtimeConfig,
  });
  await new Promise((resolve) => server.bindAsync(`unix://${directory}/cri.sock`, ServerCredentials.createInsecure(), resolve));
  const cri = new CRIClient(`${directory}/cri.sock`);
  try {
    const observer = { lastListMs: undefined };
    const options = {
      cri,
      observer,
      clock: new ManualClock(),
      logger: silentLogger,
      intervalMs: 5_000,
      cgroupDriver: "cgroupfs" as const,
      podCIDR: () => "",
      onChange: () => undefined,
    };
    const health = new RuntimeHealth(options);
    await health.check();
    return health.problems();
  } finally {
    cri.close();
    server.forceShutdown();
    rmSync(directory, { recursive: true, force: true });
  }
}

it("keeps the node from being Ready when the runtime was told to leave control groups to systemd meanwhile, and says what to do", async () => {
  const config = wire.RuntimeConfigResponse.fromPartial({ linux: { cgroupDriver: wire.CgroupDriver.SYSTEMD } });
  expect(await problemsWith(answer(config))).toEqual([
    expect.stringContaining("with systemd and this kubelet with cgroupfs: restart the kubelet"),
  ]);
});

it("takes runtimes with cgroupfs, and older ones that do not say", async () => {
  const config = wire.RuntimeConfigResponse.fromPartial({ linux: { cgroupDriver: wire.CgroupDriver.CGROUPFS } });
  expect(await problemsWith(answer(config))).toEqual([]);
  const unknown = (_call: unknown, callback: sendUnaryData<unknown>): void =>
    callback({ code: status.UNIMPLEMENTED, details: "unknown method" });
  expect(await problemsWith(unknown)).toEqual([]);
});
