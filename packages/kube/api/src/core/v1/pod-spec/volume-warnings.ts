// Warnings about a pod's volumes. Source: kubernetes pkg/api/pod/warnings.go.
import type { FieldPath } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { claimSpecWarnings } from "../persistent-volume-claim/warnings.js";

const deprecatedSources: Readonly<Record<string, string>> = {
  photonPersistentDisk: "v1.11, non-functional in v1.16+",
  gitRepo: "v1.11, and disabled by default in v1.33+",
  scaleIO: "v1.16, non-functional in v1.22+",
  flocker: "v1.22, non-functional in v1.25+",
  storageos: "v1.22, non-functional in v1.25+",
  quobyte: "v1.22, non-functional in v1.25+",
  glusterfs: "v1.25, non-functional in v1.26+",
  cephfs: "v1.28, non-functional in v1.31+",
  rbd: "v1.28, non-functional in v1.31+",
};

/** `sources` is a pod's volume or a PersistentVolume's spec. */
export function deprecatedSourceWarnings(sources: object, path: FieldPath): string[] {
  return Object.entries(deprecatedSources)
    .filter(([kind]) => kind in sources)
    .map(([kind, when]) => `${path.child(kind === "storageos" ? "storageOS" : kind)}: deprecated in ${when}`);
}

export function volumeWarnings(volume: corev1.Volume, path: FieldPath): string[] {
  const { configMap, secret, downwardAPI, projected, ephemeral } = volume;
  const name = JSON.stringify(volume.name);
  const overlaps = (what: string, files: readonly File[]): string[] =>
    overlapsOf(files).map((pair) => `volume ${name} (${what}): overlapping paths: ${pair}`);
  const sources = projected?.sources ?? [];
  return [
    ...deprecatedSourceWarnings(volume, path),
    ...claimSpecWarnings(ephemeral?.volumeClaimTemplate?.spec, path.child("ephemeral", "volumeClaimTemplate", "spec")),
    ...overlaps(`ConfigMap "${configMap?.name}"`, configMap?.items ?? []),
    ...overlaps(`Secret "${secret?.secretName}"`, secret?.items ?? []),
    ...overlaps("DownwardAPI", downwardAPI?.items ?? []),
    ...(sources.some((source) => Object.keys(source).length === 0) ? [`volume ${name} (Projected) has no sources provided`] : []),
    ...overlaps("Projected", sources.flatMap(projectedFiles)),
  ];
}

interface File {
  readonly path: string;
  readonly source?: string;
}

function projectedFiles({
  configMap,
  secret,
  downwardAPI,
  serviceAccountToken,
  clusterTrustBundle: bundle,
  podCertificate,
}: corev1.VolumeProjection): File[] {
  const from = (source: string, items: readonly File[] = []): File[] => items.map(({ path }) => ({ path, source }));
  const at = (path: string | undefined): File[] => (path ? [{ path }] : []);
  return [
    ...from(`ConfigMap "${configMap?.name}"`, configMap?.items),
    ...from(`Secret "${secret?.name}"`, secret?.items),
    ...from("DownwardAPI", downwardAPI?.items),
    ...from("ServiceAccountToken", serviceAccountToken && [serviceAccountToken]),
    ...from(`ClusterTrustBundle "${bundle?.name ?? bundle?.signerName}"`, at(bundle?.path)),
    ...from("PodCertificate chain", at(podCertificate?.certificateChainPath)),
    ...from("PodCertificate key", at(podCertificate?.keyPath)),
    ...from("PodCertificate credential bundle", at(podCertificate?.credentialBundlePath)),
  ];
}

/** Pairs of files of which one is the other, or a directory above it. */
function overlapsOf(given: readonly File[]): string[] {
  const files = given.map(({ path, source }) => {
    const trimmed = path.replace(/\/+$/, "");
    return { prefix: `${trimmed}/`, shown: JSON.stringify(trimmed) + (source === undefined ? "" : ` (${source})`) };
  });
  return files.flatMap((file, position) =>
    files
      .slice(0, position)
      .filter(({ prefix }) => prefix.startsWith(file.prefix) || file.prefix.startsWith(prefix))
      .map(({ shown }) => `${file.shown} with ${shown}`),
  );
}
