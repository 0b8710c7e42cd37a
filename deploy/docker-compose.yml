# A Lenj cluster as containers: three store members, one of everything else, two nodes. See README.md.
#
# The addresses are those of the namespaces backend, so the same certificates work. Nothing here is privileged: nodes get three
# capabilities besides Docker's defaults, because they create containers.

x-lenj: &lenj
  image: ${LENJ_IMAGE:-lenj:local}
  init: true
  restart: unless-stopped

# `up --wait` waits for these. Each check starts a process, so the interval is long.
x-healthy: &healthy
  interval: 10s
  timeout: 20s
  retries: 6
  start_period: 120s

# Clients that start before the API, their roles and the registry are there would back off.
x-api-ready: &api-ready
  addons: { condition: service_completed_successfully }

x-store: &store
  <<: *lenj
  entrypoint: [/opt/lenj/deploy/store.sh]
  healthcheck:
    <<: *healthy
    test: [CMD-SHELL, "node deploy/healthy.mjs http://$$(hostname -i):2381/health"]
  depends_on:
    credentials: { condition: service_completed_successfully }

x-node: &node
  <<: *lenj
  entrypoint: [/opt/lenj/deploy/node.sh]
  healthcheck:
    <<: *healthy
    test: [CMD-SHELL, "node deploy/healthy.mjs node $$(hostname)"]
  depends_on: *api-ready
  environment: &outbound
    LENJ_EGRESS: ${LENJ_EGRESS:-}
    LENJ_REGISTRY_MIRRORS: ${LENJ_REGISTRY_MIRRORS:-}
    LENJ_VOLATILE_VOLUMES: ${LENJ_VOLATILE_VOLUMES:-}
  # /dev/fuse. Unlike `devices`, this does not fail on a host without it.
  device_cgroup_rules: ["c 10:229 rwm"]
  cap_add: [SYS_ADMIN, NET_ADMIN, SYS_PTRACE]
  security_opt: [seccomp=unconfined, apparmor=unconfined]
  sysctls:
    net.ipv4.ip_forward: 1

services:
  # Creates the cluster's certificates and kubeconfigs once, then exits. The administrator's kubeconfig goes to ./state/kubeconfig.
  credentials:
    image: ${LENJ_IMAGE:-lenj:local}
    build: { context: .., dockerfile: deploy/Dockerfile, args: { BASE: "${LENJ_BASE_IMAGE:-node:24-bookworm-slim}" } }
    command:
      - dist/programs/lab-deploy.js
      - credentials
      - --state=/credentials
      - --kubeconfig=/host/kubeconfig
      - --owner-of=/project
      - --nodes=2
      - --store-ports=${LENJ_STORE_1_PORT:-23791},${LENJ_STORE_2_PORT:-23792},${LENJ_STORE_3_PORT:-23793}
      - --ingress-ports=${LENJ_HTTP_PORT:-9080},${LENJ_HTTPS_PORT:-9443}
      - --registry-port=${LENJ_REGISTRY_PORT:-9500}
    environment:
      LENJ_PORT: ${LENJ_PORT:-6443}
      LENJ_GRPC_PORT: ${LENJ_GRPC_PORT:-6444}
    volumes: [credentials:/credentials, "${LENJ_HOST_DIR:-./state}:/host", ".:/project:ro"]
    network_mode: none

  store-1:
    <<: *store
    hostname: store-1
    networks: { fabric: { ipv4_address: 10.200.0.11 } }
    ports: ["127.0.0.1:${LENJ_STORE_1_PORT:-23791}:2379"]
    volumes: [credentials:/credentials:ro, store-1:/data]
  store-2:
    <<: *store
    hostname: store-2
    networks: { fabric: { ipv4_address: 10.200.0.12 } }
    ports: ["127.0.0.1:${LENJ_STORE_2_PORT:-23792}:2379"]
    volumes: [credentials:/credentials:ro, store-2:/data]
  store-3:
    <<: *store
    hostname: store-3
    networks: { fabric: { ipv4_address: 10.200.0.13 } }
    ports: ["127.0.0.1:${LENJ_STORE_3_PORT:-23793}:2379"]
    volumes: [credentials:/credentials:ro, store-3:/data]

  apiserver:
    <<: *lenj
    hostname: apiserver-1
    healthcheck: { <<: *healthy, test: [CMD, node, deploy/healthy.mjs, "https://127.0.0.1:6443/readyz"] }
    depends_on:
      credentials: { condition: service_completed_successfully }
    command:
      - dist/programs/apiserver.js
      - --bind-address=0.0.0.0
      - --advertise-address=10.200.0.21
      - --secure-port=6443
      - --grpc-port=6444
      - --component-health-urls=controller-manager=https://10.200.0.41:10257/healthz,scheduler=https://10.200.0.31:10259/healthz
      - --etcd-servers=https://10.200.0.11:2379,https://10.200.0.12:2379,https://10.200.0.13:2379
      - --etcd-cafile=/credentials/pki/etcd/ca.crt
      - --etcd-certfile=/credentials/pki/etcd/apiserver-client.crt
      - --etcd-keyfile=/credentials/pki/etcd/apiserver-client.key
      - --client-ca-file=/credentials/pki/ca.crt
      - --tls-cert-file=/credentials/pki/apiserver.crt
      - --tls-private-key-file=/credentials/pki/apiserver.key
      - --kubelet-certificate-authority=/credentials/pki/ca.crt
      - --kubelet-client-certificate=/credentials/pki/apiserver-kubelet-client.crt
      - --kubelet-client-key=/credentials/pki/apiserver-kubelet-client.key
      - --requestheader-client-ca-file=/credentials/pki/front-proxy-ca.crt
      - --requestheader-allowed-names=front-proxy-client
      - --requestheader-username-headers=X-Remote-User
      - --requestheader-group-headers=X-Remote-Group
      - --requestheader-extra-headers-prefix=X-Remote-Extra-
      - --proxy-client-cert-file=/credentials/pki/front-proxy-client.crt
      - --proxy-client-key-file=/credentials/pki/front-proxy-client.key
      - --service-account-issuer=https://kubernetes.default.svc.cluster.local
      - --service-account-key-file=/credentials/pki/sa.pub
      - --service-account-signing-key-file=/credentials/pki/sa.key
      - --service-cluster-ip-range=10.96.0.0/16
      - --authorization-mode=Node,RBAC
      - --kubelet-preferred-address-types=InternalIP
      - --api-faults={}
    # For routes to pods and Services.
    cap_add: [NET_ADMIN]
    environment: { LENJ_GATEWAY_ROUTES: 10.244.0.0/16 10.96.0.0/16 }
    networks: { fabric: { ipv4_address: 10.200.0.21 } }
    ports: ["127.0.0.1:${LENJ_PORT:-6443}:6443", "127.0.0.1:${LENJ_GRPC_PORT:-6444}:6444"]
    volumes: [credentials:/credentials:ro]

  scheduler:
    <<: *lenj
    hostname: scheduler-1
    healthcheck: { <<: *healthy, test: [CMD, node, deploy/healthy.mjs, "https://127.0.0.1:10259/healthz"] }
    depends_on: *api-ready
    command: [dist/programs/scheduler.js, --kubeconfig=/credentials/kubeconfigs/scheduler, --leader-elect=true]
    networks: { fabric: { ipv4_address: 10.200.0.31 } }
    volumes: [credentials:/credentials:ro]

  controller-manager:
    <<: *lenj
    hostname: controller-manager-1
    healthcheck: { <<: *healthy, test: [CMD, node, deploy/healthy.mjs, "https://127.0.0.1:10257/healthz"] }
    depends_on: *api-ready
    command:
      - dist/programs/controller-manager.js
      - --kubeconfig=/credentials/kubeconfigs/controller-manager
      - --use-service-account-credentials=true
      - --leader-elect=true
      - --root-ca-file=/credentials/pki/ca.crt
      - --cluster-signing-cert-file=/credentials/pki/ca.crt
      - --cluster-signing-key-file=/credentials/pki/ca.key
      - --service-account-private-key-file=/credentials/pki/sa.key
      - --allocate-node-cidrs=true
      - --cluster-cidr=10.244.0.0/16
      - --load-balancer-range=10.200.64.0/18
      - --volume-folder=/claims
    networks: { fabric: { ipv4_address: 10.200.0.41 } }
    volumes: [credentials:/credentials:ro, claims:/claims]

  dns:
    <<: *lenj
    hostname: dns-1
    healthcheck: { <<: *healthy, test: [CMD, node, deploy/healthy.mjs, "http://127.0.0.1:8181/healthz"] }
    depends_on: *api-ready
    command:
      - dist/programs/dns.js
      - --kubeconfig=/credentials/kubeconfigs/dns
      - --cluster-domain=cluster.local
      - --listen-address=10.200.0.53:53
      - --forward=/etc/resolv.conf
    environment: *outbound
    networks: { fabric: { ipv4_address: 10.200.0.53 } }
    volumes: [credentials:/credentials:ro]

  # Creates the objects of cluster DNS, Ingress and storage, then exits.
  addons:
    <<: *lenj
    restart: on-failure
    depends_on:
      credentials: { condition: service_completed_successfully }
    command:
      - dist/programs/lab-deploy.js
      - addons
      - --kubeconfig=/credentials/kubeconfigs/admin-inside
      - --state=/credentials
      - --wait-for=http://10.200.0.5:5000/v2/
    networks: { fabric: { ipv4_address: 10.200.0.54 } }
    volumes: [credentials:/credentials:ro]

  # Serves the built-in images (lenj.local/web, lenj.local/pause) and yours. Nodes use it as a registry mirror.
  registry:
    <<: *lenj
    healthcheck: { <<: *healthy, test: [CMD, node, deploy/healthy.mjs, "http://127.0.0.1:5000/v2/"] }
    depends_on:
      credentials: { condition: service_completed_successfully }
    command: [dist/programs/lab-deploy.js, registry, --folder=/host/registry, --owner-of=/host, --port=5000, --push-port=5001, "--host-port=${LENJ_REGISTRY_PORT:-9500}"]
    networks: { fabric: { ipv4_address: 10.200.0.5 } }
    ports: ["127.0.0.1:${LENJ_REGISTRY_PORT:-9500}:5001"]
    volumes: ["${LENJ_HOST_DIR:-./state}:/host"]

  # The host's way to Ingresses and Services, and the API server's way to pods.
  gateway:
    <<: *lenj
    hostname: gateway
    healthcheck: { <<: *healthy, test: [CMD, node, deploy/healthy.mjs, "http://127.0.0.1:10256/readyz"] }
    depends_on: *api-ready
    command: [dist/programs/lab-deploy.js, gateway, --state=/credentials, "--node-ports=${LENJ_NODE_PORTS:-30080}"]
    cap_add: [NET_ADMIN]
    sysctls: { net.ipv4.ip_forward: 1 }
    networks: { fabric: { ipv4_address: 10.200.0.80 } }
    ports:
      - 127.0.0.1:${LENJ_HTTP_PORT:-9080}:20080
      - 127.0.0.1:${LENJ_HTTPS_PORT:-9443}:20443
      - 127.0.0.1:${LENJ_NODE_PORTS:-30080}:${LENJ_NODE_PORTS:-30080}
      # Tunnels for `lenj` commands, at a port that Docker chooses.
      - 127.0.0.1::20000
    volumes: [credentials:/credentials:ro]

  node-1:
    <<: *node
    hostname: node-1
    networks: { fabric: { ipv4_address: 10.200.1.1 } }
    volumes: [credentials:/credentials:ro, node-1:/var/lib/lenj, claims:/claims]
  node-2:
    <<: *node
    hostname: node-2
    networks: { fabric: { ipv4_address: 10.200.1.2 } }
    volumes: [credentials:/credentials:ro, node-2:/var/lib/lenj, claims:/claims]
  # More nodes: `up -d --scale node=3`. Each is named after its container's ID.
  node:
    <<: *node
    scale: 0
    networks: [fabric]
    volumes: [credentials:/credentials, /var/lib/lenj, claims:/claims]

networks:
  fabric:
    ipam:
      # Keeps Docker's dynamic addresses apart from the static ones.
      config: [{ subnet: 10.200.0.0/16, ip_range: 10.200.2.0/24 }]

volumes:
  credentials:
  store-1:
  store-2:
  store-3:
  # PersistentVolumes, which every node sees.
  claims:
  node-1:
  node-2:
