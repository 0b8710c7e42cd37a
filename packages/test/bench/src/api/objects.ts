// What is written and read.

/** A ConfigMap of 3 KB. */
export function configMap(name: { name: string } | { generateName: string }): string {
  const data = Object.fromEntries(Array.from({ length: 10 }, (_, n) => [`setting-${n}`, `${n}`.repeat(280)]));
  return JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: name, data });
}

/** A pod as a Deployment makes it, with what a usual chart sets. */
export function pod(): string {
  const probe = (path: string): object => ({ httpGet: { path, port: "http" }, periodSeconds: 10, timeoutSeconds: 2 });
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      generateName: "web-6d4cf56db6-",
      labels: { "app.kubernetes.io/name": "web", "app.kubernetes.io/instance": "shop", "pod-template-hash": "6d4cf56db6" },
      annotations: { "prometheus.io/scrape": "true", "prometheus.io/port": "9090" },
    },
    spec: {
      containers: [
        {
          name: "web",
          image: "registry.example/shop/web:1.4.2",
          args: ["--listen=:8080", "--log-format=json"],
          env: [
            { name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
            { name: "DATABASE_URL", valueFrom: { secretKeyRef: { name: "database", key: "url" } } },
            { name: "CACHE_SIZE", value: "128" },
          ],
          ports: [{ name: "http", containerPort: 8080 }],
          resources: { requests: { cpu: "100m", memory: "128Mi" }, limits: { memory: "256Mi" } },
          livenessProbe: probe("/livez"),
          readinessProbe: probe("/readyz"),
          volumeMounts: [{ name: "settings", mountPath: "/etc/web", readOnly: true }],
        },
      ],
      volumes: [{ name: "settings", configMap: { name: "web-settings" } }],
      tolerations: [{ key: "dedicated", operator: "Equal", value: "shop", effect: "NoSchedule" }],
    },
  });
}
