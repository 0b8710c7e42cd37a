// Loops beside the requests: compaction, the kubernetes service, repair of allocations. All belong to one task group.

import type { TaskGroup } from "@lenj/base";
import { whenAborted } from "@lenj/base";
import { KubernetesService } from "./bootstrap/kubernetes-service.js";
import { formatIP, type IPRange, usableAddresses } from "./core/ip-range.js";
import type { ApiFaults } from "./faults/api-faults.js";
import type { DirectWriter } from "./handlers/direct-writer.js";
import type { CacheReader } from "./resources/cache-reader.js";
import type { StoreFeed } from "./resources/store-feed.js";
import { AllocationRepair } from "./services/repair.js";
import type { ServiceAllocators } from "./services/service-extension.js";
import { DefaultServiceCIDR } from "./services/service-ranges.js";
import type { APIServerSettings, ServerContext } from "./settings.js";

export interface BackgroundParts {
  readonly settings: APIServerSettings;
  readonly context: ServerContext;
  readonly reader: CacheReader;
  readonly writer: DirectWriter;
  readonly feed: StoreFeed;
  readonly allocators: ServiceAllocators;
  readonly faults: ApiFaults;
  readonly port: number;
}

/** Starts the loops once the caches are warm. The result takes this server out of the kubernetes service. */
export function startBackground(tasks: TaskGroup, parts: BackgroundParts): { leave: (signal: AbortSignal) => Promise<void> } {
  const { settings, context, reader, writer, feed, allocators } = parts;
  const { clock, logger } = context;
  const service = new KubernetesService({
    storage: settings.storage,
    keyRoot: settings.keyRoot,
    reader,
    writer,
    clock,
    logger,
    address: settings.advertiseAddress,
    port: parts.port,
    clusterIP: firstAddress(settings.serviceRanges[0] as IPRange),
    nodePort: settings.kubernetesServiceNodePort,
  });
  const repair = new AllocationRepair({ reader, allocators, clock, logger });
  const { compact } = settings;
  if (compact !== undefined) tasks.run("compactor", (signal) => compact(signal, () => parts.faults.needsHistory));
  tasks.run("kubernetes service", async (signal) => {
    await warm(feed, signal);
    await service.run(signal);
  });
  tasks.run("default service range", async (signal) => {
    await warm(feed, signal);
    await new DefaultServiceCIDR(settings.serviceRanges, { reader, writer, clock, logger }).run(signal);
  });
  tasks.run("allocation repair", async (signal) => {
    await warm(feed, signal);
    await repair.run(signal);
  });
  return { leave: (signal) => service.leave(signal) };
}

function firstAddress(range: IPRange): string {
  return formatIP(usableAddresses(range).first, range.family);
}

export async function warm(feed: StoreFeed, signal: AbortSignal): Promise<void> {
  await Promise.race([feed.warm, whenAborted(signal)]);
}
