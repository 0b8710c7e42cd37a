// The runtime as a component: its flags and how it starts.
import { type ComponentContext, type ComponentDefinition, type RunningComponent, serveHealth } from "@lenj/component-base";
import { type RuntimeProcessOptions, runtimeFlags, socketPath, validateRuntimeOptions } from "../options.js";
import { serveCRI } from "./cri/server.js";
import { Runtime } from "./runtime.js";
import { StreamingServer } from "./streaming/streaming-server.js";

async function start(options: RuntimeProcessOptions, context: ComponentContext): Promise<RunningComponent> {
  const { logger, clock, health, metrics } = context;
  const runtime = new Runtime({
    layout: { root: options.root, state: options.state },
    mirrors: options.registryMirror,
    mirrorsForwardCredentials: options.registryMirrorAuth,
    dockerHubMirrors: options.dockerHubMirror,
    directRegistries: options.directRegistry,
    insecureRegistries: options.insecureRegistry,
    registryCertificates: options.registryCerts,
    sharedImageRoot: options.sharedImageRoot === "" ? undefined : options.sharedImageRoot,
    podCIDR: options.podCidr,
    seccompDirectory: options.seccompProfileRoot,
    networks: { sharedDirectory: options.cniConfDir, nodeDirectory: options.nodeCniConfDir, builtInName: options.builtInNetwork },
    cniPrograms: options.cniBinDir,
    clock,
    logger,
  });
  const streaming = new StreamingServer(runtime, logger);
  await streaming.listen(options.streamingAddress, options.streamingPort);
  const closeCRI = await serveCRI(socketPath(options.listen) as string, runtime, streaming);
  const healthServer =
    options.healthPort === 0 ? undefined : await serveHealth({ address: options.healthAddress, port: options.healthPort, health, metrics });
  logger.info("Serving the CRI", { socket: options.listen });
  return {
    // Containers keep running; the next runtime adopts them.
    close: async () => {
      await closeCRI();
      await streaming.close();
      runtime.close();
      await healthServer?.close();
    },
  };
}

export const component: ComponentDefinition<typeof runtimeFlags> = {
  name: "lenj-runtime",
  description: "Runs containers for a kubelet and serves the Container Runtime Interface.",
  flags: runtimeFlags,
  validate: validateRuntimeOptions,
  start,
};
