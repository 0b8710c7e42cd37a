// Implements the commands, in Node.js and in a simulation. They keep no state between calls, so that a replay sends the same requests.
import { startDeadline } from "@lenj/base";
import { Pipe } from "@lenj/shell/pipe";
import * as commands from "../protocol/commands.js";
import { type Handler, handle } from "../protocol/dispatcher.js";
import type { ClusterAccess } from "./access.js";
import { demonstrate } from "./demonstrate.js";
import { createInsightCommands } from "./insight/handlers.js";
import { Kinds } from "./kinds.js";
import { changeLab } from "./lab-routes.js";
import { applyEdit, createObjects, fieldManager } from "./manifests.js";
import { rollOut } from "./rollout.js";
import { traceWrite } from "./trace-write.js";

const writeTimeoutMs = 60_000;

export function createCommandHandlers(access: ClusterAccess): Handler<"command">[] {
  const { client, transport, clock } = access;
  const limited = (within: AbortSignal): AbortSignal => {
    const deadline = startDeadline(clock, writeTimeoutMs, within);
    within.addEventListener("abort", () => deadline.cancel());
    return deadline.signal;
  };
  return [
    ...createInsightCommands(access),
    handle(commands.runAction, async ({ path, parameters }) => {
      const searchParams = new URLSearchParams(parameters);
      const outcome = (await changeLab(access.lab, { pathname: path, searchParams })) ?? (await demonstrate(client, path, searchParams));
      if (outcome === undefined) throw new Error(`Unknown action ${path}`);
      return outcome;
    }),
    handle(commands.followWrite, () => traceWrite(access)),
    handle(commands.applyEdit, async (edit, { signal }) => ({ conflicts: await applyEdit(access, edit, limited(signal)) })),
    handle(commands.createObjects, ({ yaml, namespace }, { signal }) => createObjects(transport, yaml, namespace, limited(signal))),
    handle(commands.scaleObject, async ({ target, replicas }, context) => {
      const signal = limited(context.signal);
      const [resource, key] = await new Kinds(transport).locate(target, signal);
      await client.patch(resource, key, { type: "merge", body: { spec: { replicas } } }, { subresource: "scale", fieldManager, signal });
    }),
    handle(commands.rollOut, (rollout, { signal }) => rollOut(access, rollout, limited(signal))),
    handle(commands.deleteObject, async ({ target, uid }, context) => {
      const signal = limited(context.signal);
      const [resource, key] = await new Kinds(transport).locate(target, signal);
      await client.delete(resource, key, { propagationPolicy: "Background", preconditions: { uid }, signal });
    }),
    handle(commands.execInPod, async ({ namespace, pod, container, command }, { signal, emit, onInput }) => {
      const stdin = new Pipe();
      const resized = new Pipe();
      let size = { columns: 80, rows: 24 };
      onInput((input) => {
        if (typeof input === "string") return stdin.write(input);
        size = input;
        resized.write("\n");
      });
      async function* sizes(): AsyncIterable<typeof size> {
        for await (const _ of resized) yield size;
      }
      try {
        return await transport.exec({
          namespace,
          pod,
          container,
          command,
          tty: true,
          stdin,
          sizes: sizes(),
          stdout: emit,
          stderr: emit,
          signal,
        });
      } finally {
        stdin.end();
        resized.end();
      }
    }),
  ];
}
