import { freePort } from "@lenj/base/testing";
import { findUnusablePorts } from "./host-ports.js";

it("names each mapping that cannot be bound, and leaves the others free", async () => {
  const mapping = { listenAddress: "127.0.0.1", hostPort: await freePort(), protocol: "tcp", node: 1, nodePort: 80 } as const;
  const listeners = ["first", "second"].map((path) => ({ path, mapping }));
  expect(await findUnusablePorts(listeners)).toEqual([expect.stringMatching(/^second: .*address already in use/)]);
  expect(await findUnusablePorts(listeners.slice(1))).toEqual([]);
});
