// `npm run playground`: writes the playground's page.
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { buildPlayground, playgroundPage } from "./package/playground.js";

const html = await buildPlayground(fileURLToPath(new URL(`../../${playgroundPage}`, import.meta.url)));
process.stdout.write(`Wrote ${playgroundPage} (${(gzipSync(html).length / 1e6).toFixed(2)} MB gzipped). Open it in a browser.\n`);
