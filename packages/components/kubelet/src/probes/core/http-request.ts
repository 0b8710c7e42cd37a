// The path and the headers of a probe or hook, as Go's client sends them. Upstream: pkg/probe/http/request.go.
import { compareStrings, emulatedRelease, escapePath } from "@lenj/base";
import { encodeUTF8 } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";

export type Header = readonly [name: string, value: string];

const percentEncode = (text: string): string =>
  Array.from(encodeUTF8(text), (byte) => `%${byte.toString(16).toUpperCase().padStart(2, "0")}`).join("");

/** `path` is parsed as a URL, of which the path and the query are sent. Dot segments stay. */
export function requestTarget(text: string): string {
  const [, path = "", query = ""] = /^(?:(?:[a-z][a-z0-9+.-]*:)?\/\/(?!\/)[^/?#]*)?([^?#]*)(\?[^#]*)?/i.exec(text) ?? [];
  // What is not a valid URL is a path as a whole.
  const isInvalid = /%(?![0-9a-f]{2})/i.test(path) || /[^ -~\x80-\uffff]/.test(text);
  const target = isInvalid ? text.replace(/[^\w.~$&+,/:;=@-]+/g, percentEncode) : escapePath(path) + query;
  return target.startsWith("/") ? target : `/${target}`;
}

/** Upstream has a client for each. That of hooks accepts gzip, keeps connections alive and speaks only HTTP/1.1. */
export type Sender = "probe" | "lifecycle";

/** Without Host, unless the action sets it. Repeated headers stay apart, and names have their canonical case. */
export function requestHeaders(given: readonly corev1.HTTPHeader[], sender: Sender): Header[] {
  const headers = given.map(
    ({ name, value = "" }): Header => [name.toLowerCase().replace(/(?<=^|-)[a-z]/g, (first) => first.toUpperCase()), value],
  );
  const first = (name: string): string | undefined => headers.find(([other]) => other === name)?.[1];
  const single: Header[] = [
    ["Host", first("Host") ?? ""],
    ["User-Agent", first("User-Agent") ?? `kube-${sender}/${emulatedRelease()}`],
  ];
  const dropped = ["Host", "User-Agent", "Content-Length", "Transfer-Encoding", "Trailer", ...(first("Accept") === "" ? ["Accept"] : [])];
  const others = headers.filter(([name]) => !dropped.includes(name));
  if (first("Accept") === undefined) others.push(["Accept", "*/*"]);
  others.sort(([left], [right]) => compareStrings(left, right));
  if (sender === "probe" && !/\bclose\b/i.test(first("Connection") ?? "")) others.push(["Connection", "close"]);
  if (sender === "lifecycle" && !first("Accept-Encoding") && !first("Range")) others.push(["Accept-Encoding", "gzip"]);
  return [...single.filter(([, value]) => value !== ""), ...others];
}
