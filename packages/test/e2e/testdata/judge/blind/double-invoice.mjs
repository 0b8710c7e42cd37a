// Planted: an invoice gets a generated name, so the retry of a create whose response was lost makes another.
import { api } from "./kube.mjs";
import { broken, log, serve, sleep } from "./lib.mjs";

async function bill(order) {
  const name = broken ? { generateName: `invoice-${order}-` } : { name: `invoice-${order}` };
  const invoice = { apiVersion: "v1", kind: "ConfigMap", metadata: { ...name, labels: { invoice: order } } };
  while (!(await api("POST", "", invoice).catch((error) => error.status === 409))) await sleep(1000);
}
serve({
  "/check": () => api("GET", "/tally"),
  "/order": ({ id }) => {
    bill(id).catch((error) => log(error.message));
    return true;
  },
});
