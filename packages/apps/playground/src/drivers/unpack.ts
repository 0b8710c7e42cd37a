// The first script of the web worker. It runs worker.ts, whose bundle the page holds in Zstandard: 10% less than gzip makes of it.
import { ZSTDDecoder } from "zstddec";
import type { PageMessage, WorkerMessage } from "../worker/messages.js";

/** In base64. page/boot.ts defines it before this bundle. */
declare const lenjWorker: string;
declare function postMessage(message: WorkerMessage): void;
declare function dispatchEvent(event: Event): void;
declare let onmessage: ((event: { readonly data: PageMessage }) => void) | null;

const early: PageMessage[] = [];
onmessage = ({ data }) => early.push(data);

async function unpack(): Promise<void> {
  const decoder = new ZSTDDecoder();
  await decoder.init();
  const text = atob(lenjWorker);
  const packed = new Uint8Array(text.length).map((_, position) => text.charCodeAt(position));
  onmessage = null;
  new Function(`"use strict";${new TextDecoder().decode(decoder.decode(packed))}`)();
  for (const data of early.splice(0)) dispatchEvent(new MessageEvent("message", { data }));
}

unpack().catch((error: unknown) => postMessage({ type: "failure", message: String(error) }));
