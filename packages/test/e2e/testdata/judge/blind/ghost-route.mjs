// Planted: a relist is merged into the cache, so a route that was withdrawn during a broken watch stays.
import https from "node:https";
import { access, api, maps } from "./kube.mjs";
import { broken, log, serve, sleep } from "./lib.mjs";

const routes = new Set();
const query = "?labelSelector=route%3Dactive";

function watch(version) {
  return new Promise((resolve, reject) => {
    https
      .get(`${maps}${query}&watch=true&resourceVersion=${version}`, { ...access, agent: false }, (response) => {
        let rest = "";
        response
          .on("error", reject)
          .on("close", resolve)
          .on("data", (chunk) => {
            const lines = (rest + chunk).split("\n");
            rest = lines.pop();
            for (const { type, object } of response.statusCode === 200 ? lines.filter(Boolean).map((line) => JSON.parse(line)) : []) {
              if (type === "ERROR") response.destroy();
              else if (type === "DELETED") routes.delete(object.metadata.name);
              else if (type !== "BOOKMARK") routes.add(object.metadata.name);
            }
          });
      })
      .on("error", reject);
  });
}

async function sync() {
  const list = await api("GET", query);
  if (!broken) routes.clear();
  for (const item of list.items) routes.add(item.metadata.name);
  await watch(list.metadata.resourceVersion);
}
serve({ "/routes": () => `routes=${[...routes].sort().join(",")};` });
for (;;) {
  await sync().catch((error) => log(error.message));
  await sleep(300);
}
