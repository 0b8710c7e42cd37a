// /logs/: the files of the node's log directory, a directory as a page of links. Source: pkg/kubelet/kubelet_server_journal.go, ServeLogs.
import { createReadStream } from "node:fs";
import { open, readdir, realpath, stat } from "node:fs/promises";
import type { ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";
import { sendText } from "./responses.js";

/** `path`: what follows "/logs/", below the directory `root`. Links that lead out of the directory are followed: logs of pods may lie elsewhere; names with ".." are not. */
export async function serveNodeLogs(root: string, path: string, response: ServerResponse): Promise<void> {
  const parts = path.split("/").filter((part) => part !== "" && part !== ".");
  if (parts.includes("..")) return sendText(response, 400, "invalid URL path\n");
  const file = await realpath([root, ...parts].join("/")).catch(() => undefined);
  const found = file === undefined ? undefined : await stat(file).catch(() => undefined);
  if (file === undefined || found === undefined) return sendText(response, 404, "404 page not found\n");
  if (found.isDirectory()) {
    const names = await readdir(file, { withFileTypes: true });
    const links = names
      .map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name))
      .sort()
      .map((name) => `<a href="${encodeURI(name)}">${escapeHTML(name)}</a>\n`);
    const page = `<pre>\n${links.join("")}</pre>\n`;
    response.writeHead(200, { "content-type": "text/html; charset=utf-8", "content-length": Buffer.byteLength(page) }).end(page);
    return;
  }
  if (!found.isFile()) return sendText(response, 404, "404 page not found\n");
  // Opened before the headers are sent, so that an unreadable file gives an error and not an empty response.
  const handle = await open(file);
  // A log grows while it is read, so the response ends at its current size.
  response.writeHead(200, { "content-type": "text/plain; charset=utf-8", "content-length": found.size });
  if (found.size === 0) {
    await handle.close();
    response.end();
    return;
  }
  await pipeline(createReadStream("", { fd: handle, end: found.size - 1 }), response);
}

function escapeHTML(text: string): string {
  return text.replace(/&/g, "&amp;").replace(/</g, "&lt;").replace(/>/g, "&gt;").replace(/"/g, "&#34;");
}
