// The default imagePullPolicy of containers and image volumes.

const hostPart = "[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?";
const registry = `(?=[^/]*[.:A-Z])(?:${hostPart}(?:\\.${hostPart})*|\\[[a-fA-F0-9:]+\\])(?::\\d+)?`;
const pathPart = "[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*";
/** `[registry/]path[:tag][@digest]`. A name has at most 255 characters, and 64 hexadecimal digits are an image's ID. */
const imageReference = new RegExp(
  `^(?![a-f0-9]{64}$)(?![^:@]{256})(?:${registry}/)?${pathPart}(?:/${pathPart})*(?::\\w[\\w.-]{0,127})?(?:@[A-Za-z][\\w+.-]*:[0-9a-fA-F]{32,})?$`,
);

/** Images named `latest`, or not named at all, may change under the same name. */
export function defaultPullPolicy(image: string | undefined): "Always" | "IfNotPresent" {
  if (!image || !imageReference.test(image)) return "IfNotPresent";
  const at = image.indexOf("@");
  const reference = at < 0 ? image : image.slice(0, at);
  const colon = reference.lastIndexOf(":");
  const tag = colon > reference.lastIndexOf("/") ? reference.slice(colon + 1) : "";
  if (tag === "") return at < 0 ? "Always" : "IfNotPresent";
  return tag === "latest" ? "Always" : "IfNotPresent";
}
