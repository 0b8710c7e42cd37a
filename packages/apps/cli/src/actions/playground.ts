// `lenj playground`: serves one static page. It holds no secret and controls nothing, so it needs no token.

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { accessSync, constants, existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { attempt } from "@lenj/base";
import { lenjPath } from "@lenj/base/installation";

const page = lenjPath("dist/playground/index.html");
/** Only a checkout has it. The installed package has the finished page. */
const builder = lenjPath("scripts/dist/playground.js");

export async function playground(port: number): Promise<void> {
  if (existsSync(builder) && attempt(() => accessSync(lenjPath("dist"), constants.W_OK) ?? true))
    execFileSync(process.execPath, [builder], { stdio: ["ignore", "ignore", "inherit"] });
  if (!existsSync(page))
    throw new Error(`Cannot build the playground: ${lenjPath("dist")} is not writable. Run \`npm run playground\` as its owner.`);
  const html = readFileSync(page);
  const server = createServer(({ method, url = "" }, response) => {
    if (!/^\/(index\.html)?(\?|$)/.test(url)) response.writeHead(404).end();
    else if (method !== "GET" && method !== "HEAD") response.writeHead(405, { allow: "GET, HEAD" }).end();
    else
      response
        .writeHead(200, {
          "content-type": "text/html; charset=utf-8",
          "cache-control": "no-cache",
          "content-security-policy": "frame-ancestors 'none'",
        })
        .end(html);
  });
  await once(server.listen(port, "127.0.0.1"), "listening").catch(({ code, message }: NodeJS.ErrnoException) => {
    throw new Error(
      `Cannot serve the playground: ${code === "EADDRINUSE" ? `port ${port} is in use` : message}. Choose another with --port.`,
    );
  });
  const stopped = Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]);
  process.stdout.write(
    `Open the playground:\n  http://127.0.0.1:${port}/\nIt also opens from the file ${page}\nCtrl-C stops the server.\n`,
  );
  await stopped;
  server.close().closeAllConnections();
}
