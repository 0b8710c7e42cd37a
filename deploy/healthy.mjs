// Health check of a container. Usage: healthy.mjs URL. Exits with 0 if the response is 200, and otherwise prints why not.
import { text } from "node:stream/consumers";

const url = process.argv[2];
const { get } = await import(url.startsWith("https:") ? "node:https" : "node:http");

function fail(reason) {
  process.stdout.write(`${reason}\n`);
  process.exit(1);
}

// The request holds no secret, and goes to the container's own address.
get(url, { rejectUnauthorized: false, signal: AbortSignal.timeout(15_000) }, async (response) => {
  const body = await text(response);
  if (response.statusCode !== 200) fail(`${response.statusCode}: ${body}`);
}).on("error", ({ message }) => fail(message));
