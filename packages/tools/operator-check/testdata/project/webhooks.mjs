// The webhook server of the test operator: it sets a default image, and converts between versions.
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { json } from "node:stream/consumers";

export function serveWebhooks({ WEBHOOK_CERT_DIR, WEBHOOK_PORT }, image) {
  const [cert, key] = ["crt", "key"].map((extension) => readFileSync(`${WEBHOOK_CERT_DIR}/tls.${extension}`));
  const serve = async (incoming, outgoing) => {
    const { request, ...review } = await json(incoming);
    const convert = (site) => ({ ...site, apiVersion: request.desiredAPIVersion, converted: true });
    const response = incoming.url.startsWith("/convert")
      ? { result: { status: "Success" }, convertedObjects: request.objects.map(convert) }
      : { allowed: true, patchType: "JSONPatch", patch: btoa(JSON.stringify([{ op: "add", path: "/spec/image", value: image }])) };
    outgoing.writeHead(200, { connection: "close" }).end(JSON.stringify({ ...review, response: { uid: request.uid, ...response } }));
  };
  return createServer({ cert, key }, (incoming, outgoing) => void serve(incoming, outgoing)).listen(Number(WEBHOOK_PORT), "127.0.0.1");
}
