import { ContainerConfig } from "@lenj/proto/cri";
import { type CDISpec, withNamedDevices } from "./cdi.js";

const spec: CDISpec = {
  cdiVersion: "0.6.0",
  kind: "example.com/gpu",
  containerEdits: { env: ["DRIVER=on"] },
  devices: [
    {
      name: "0",
      containerEdits: {
        env: ["CARD=a=b"],
        deviceNodes: [{ path: "/dev/gpu0", hostPath: "/dev/null" }],
        mounts: [{ hostPath: "/lib/gpu", containerPath: "/gpu", options: ["ro", "bind"] }],
      },
    },
    { name: "hooked", containerEdits: { hooks: [{ hookName: "createContainer", path: "/bin/true" }] } },
  ],
};
const wanting = (...names: string[]): ContainerConfig =>
  ContainerConfig.fromPartial({ envs: [{ key: "A", value: Buffer.from("1") }], CDIDevices: names.map((name) => ({ name })) });

it("gives a container what its devices bring along, and their file's own part once", () => {
  const { envs, devices, mounts } = withNamedDevices(wanting("example.com/gpu=0", "example.com/gpu=0"), [spec]);
  expect(envs.map(({ key, value }) => `${key}=${value}`)).toEqual(["A=1", "DRIVER=on", "CARD=a=b"]);
  expect(devices).toEqual([{ containerPath: "/dev/gpu0", hostPath: "/dev/null", permissions: "rwm" }]);
  expect(mounts).toMatchObject([{ hostPath: "/lib/gpu", containerPath: "/gpu", readonly: true }]);
});

it.each([
  ["example.com/gpu=7", "CDI device injection failed: unresolvable CDI devices example.com/gpu=7"],
  ["example.com/gpu=hooked", "CDI device injection failed: hooks are not supported"],
])("refuses %s", (name, message) => expect(() => withNamedDevices(wanting(name), [spec])).toThrow(message));
