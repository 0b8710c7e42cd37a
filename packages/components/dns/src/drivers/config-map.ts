// Follows the Corefile in a ConfigMap, and reports what is not supported as Warning events of that ConfigMap.
//
// C1. A Corefile that is invalid or missing changes nothing, unless the server starts with an invalid one: then its queries fail.
import { defined, type Logger } from "@lenj/base";
import { type EventRecorder, type InformerFactory, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { closedBlocks, parseCorefile, type ServerBlock } from "../core/corefile/corefile.js";
import { CorefileError } from "../core/corefile/syntax.js";
import type { DNSOptions } from "../options.js";

export function followConfigMap(
  { configMap, clusterDomain }: DNSOptions,
  { informers, recorder, logger }: { readonly informers: InformerFactory; readonly recorder: EventRecorder; readonly logger: Logger },
  onLoad: (blocks: readonly ServerBlock[]) => void,
): void {
  const [namespace = "", name = ""] = configMap.split("/");
  let hasLoaded = false;
  const load = ({ metadata, data: { Corefile: text = "" } = {} }: corev1.ConfigMap): void => {
    const warn = (reason: string, message: string): void => {
      logger.warn(message);
      recorder.event(
        { apiVersion: "v1", kind: "ConfigMap", namespace, name, ...defined({ uid: metadata?.uid }) },
        "Warning",
        reason,
        message,
      );
    };
    try {
      const { blocks, refused } = parseCorefile(text, clusterDomain);
      // In one event, because similar events are combined and limited.
      if (refused.length > 0)
        warn(
          "UnsupportedCorefile",
          `Corefile ${refused.join("; ")}. A server block with such a line responds with SERVFAIL. Lenj's DNS supports kubernetes, hosts, rewrite name and forward.`,
        );
      hasLoaded = true;
      onLoad(blocks);
      logger.info("Loaded the Corefile", { resourceVersion: metadata?.resourceVersion });
    } catch (error) {
      if (!(error instanceof CorefileError)) throw error;
      if (!hasLoaded) onLoad(closedBlocks);
      warn(
        "InvalidCorefile",
        `Corefile line ${error.line}: ${error.message}. Until this is corrected, each DNS server keeps the last valid Corefile that it has loaded, or else responds with SERVFAIL.`,
      );
    }
  };
  informers.informer<corev1.ConfigMap>(resources.configMaps, { namespace, fieldSelector: `metadata.name=${name}` }).addHandler({
    onAdd: load,
    onUpdate: (before, after) => {
      if (JSON.stringify(before.data) !== JSON.stringify(after.data)) load(after);
    },
  });
}
