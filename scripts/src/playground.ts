// `npm run playground`: writes the playground's page.
import { gzipSync } from "node:zlib";
import { root } from "./checkout.js";
import { buildPlayground, playgroundPage } from "./package/playground.js";

const html = await buildPlayground(`${root}${playgroundPage}`);
process.stdout.write(`Wrote ${playgroundPage} (${(gzipSync(html).length / 1e6).toFixed(2)} MB gzipped). Open it in a browser.\n`);
