// Connects `lenj learn` to a running lab.
import { spawn } from "node:child_process";
import { SystemClock, SystemRandom } from "@lenj/base";
import { programOf } from "@lenj/base/programs";
import { loadKubeconfig } from "@lenj/client";
import { NodeTransport } from "@lenj/kubectl/drivers/node-transport";
import { createKubectl } from "@lenj/kubectl/kubectl";
import { type Lab, withLab } from "@lenj/lab/drivers";
import type { Process } from "@lenj/shell/process";
import type { LearnHost } from "../host.js";
import { readCourse } from "./course-files.js";

/** `findLab` is called only when the lab is needed, because listing and reading lessons works without one. */
export function createLabHost(findLab: () => Lab, student: Pick<LearnHost, "state" | "useNamespace">): LearnHost {
  const clock = new SystemClock();
  return {
    ...student,
    course: readCourse(),
    clock,
    random: new SystemRandom(),
    get hasContainers() {
      return findLab().config.backend !== "process";
    },
    // Each call has its own connection, because a lesson may restart the lab.
    lab: {
      status: () => withLab(findLab(), (lab) => lab.status()),
      faults: () => withLab(findLab(), (lab) => lab.faults()),
      clear: (selector) => withLab(findLab(), (lab) => lab.clear(selector)),
    },
    kubectl: (namespace) => async (command) => {
      const transport = new NodeTransport(await loadKubeconfig(`${findLab().paths.state}/kubeconfig`), clock);
      try {
        return await createKubectl({ transport, namespace })(command);
      } finally {
        await transport.close();
      }
    },
    lenj: (command) => runLenj(findLab(), command),
  };
}

function runLenj({ paths }: Lab, { args, stdout, stderr, signal }: Process): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [programOf("cli"), "--state", paths.state, ...args], {
      stdio: ["ignore", "pipe", "pipe"],
      signal,
    });
    child.stdout.setEncoding("utf8").on("data", stdout);
    child.stderr.setEncoding("utf8").on("data", stderr);
    child.once("error", reject).once("close", (code) => resolve(code ?? 128));
  });
}
