import type { Launcher } from "./launcher.js";
import { launcher as namespaces } from "./namespaces.js";

export const launcher: Launcher = {
  ...namespaces,
  checkHost: () => Promise.reject(new Error("`lenj up` cannot start the process backend.")),
};
