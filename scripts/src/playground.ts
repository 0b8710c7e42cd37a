// `npm run playground -- [FILE]`: writes the playground's page.
import { gzipSync } from "node:zlib";
import { root } from "./checkout.js";
import { buildPlayground, playgroundPage } from "./package/playground.js";

const [file] = process.argv.slice(2);
const html = await buildPlayground(file ?? `${root}${playgroundPage}`);
process.stdout.write(`Wrote ${file ?? playgroundPage} (${(gzipSync(html).length / 1e6).toFixed(2)} MB gzipped). Open it in a browser.\n`);
