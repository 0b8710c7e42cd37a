# nginx behind a Service. Each response takes a second, as from a slow application. On SIGTERM, nginx exits at once.
apiVersion: v1
kind: ConfigMap
metadata: { name: web }
data:
  nginx.conf: |
    daemon off;
    master_process off;
    pid /tmp/nginx.pid;
    error_log stderr;
    user root;
    events {}
    http {
      access_log off;
      client_body_temp_path /tmp; proxy_temp_path /tmp; fastcgi_temp_path /tmp; uwsgi_temp_path /tmp; scgi_temp_path /tmp;
      server {
        listen 8080;
        location = /ready { return 200; }
        location / { limit_rate 120; return 200 "Hello\n"; }
      }
    }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  strategy: { rollingUpdate: { maxUnavailable: 0 } }
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      volumes: [{ name: config, configMap: { name: web } }]
      containers:
        - name: web
          image: lenj.local/chaos/web:1
          command: [nginx, -c, /config/nginx.conf]
          resources: { requests: { cpu: 50m } } # Without a request, it gets almost no CPU on a busy node.
          volumeMounts: [{ name: config, mountPath: /config }]
          readinessProbe: { httpGet: { port: 8080, path: /ready }, periodSeconds: 1, timeoutSeconds: 3 }
