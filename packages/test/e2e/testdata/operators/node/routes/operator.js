// Merges all Routes into one Ingress.
import { api, apply, bug, control, ignoreMissing } from "../helpers.js";

const ingress = {
  apiVersion: "networking.k8s.io/v1",
  kind: "Ingress",
  metadata: { name: "routes", namespace: "default" },
};

async function sync(routes) {
  const paths = routes.map(({ metadata, spec }) => ({
    path: spec.path,
    pathType: "Prefix",
    backend: { service: { name: metadata.name, port: { number: 80 } } },
  }));
  if (paths.length) await apply({ ...ingress, spec: { rules: [{ http: { paths } }] } });
  else await api.delete(ingress).catch(ignoreMissing);
}

await control("Route", sync, { syncAfterRelist: !bug });
