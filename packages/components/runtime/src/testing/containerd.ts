// Debian's containerd in a test's node: what the CRI contract compares with.
import { writeContainerdFiles } from "@lenj/base/testing";
import { pauseImage } from "./contract-images.js";
import { type RuntimeStarter, spawnIn } from "./node-harness.js";

export const startContainerdWith =
  (snapshotter: "native" | "overlayfs"): RuntimeStarter =>
  ({ directory, socket, enter }) => {
    const places = { directory: `${directory}/containerd`, stateDirectory: `${directory}/state`, socket };
    const network = { subnet: "10.244.8.0/24", hasHostPorts: false };
    const config = writeContainerdFiles({ ...places, ...network, sandboxImage: pauseImage, snapshotter, usesSystemd: false });
    return spawnIn(enter, ["containerd", "--log-level=fatal", "--config", config]);
  };

export const startContainerd: RuntimeStarter = startContainerdWith("native");
