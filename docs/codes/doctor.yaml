title: lenj doctor
codes:
  host-not-linux:
    example: "missing  Linux namespaces: it runs macOS"
    meaning: The namespaces backend needs Linux.
    remedy: >-
      On Windows, install WSL2 and work in its own file system. Otherwise start Docker Desktop to get a Compose lab. Without Docker, `--backend process`
      gives a control plane with fake nodes.
  host-commands:
    example: "missing  system commands: nft not found"
    meaning: The namespaces backend runs `ip`, `nft`, `unshare`, `nsenter`, `mount` and `pivot_root`. One of them is missing or does not run.
    remedy: >-
      On Debian and Ubuntu, run `sudo apt-get install iproute2 nftables conntrack uidmap slirp4netns`. On Fedora and RHEL, run
      `sudo dnf install iproute iproute-tc nftables conntrack-tools shadow-utils slirp4netns`. On a terminal, `lenj up` offers to do that.
  host-namespaces:
    example: "missing  namespaces: unshare: unshare failed: Operation not permitted"
    meaning: Root lacks CAP_SYS_ADMIN, as in most containers, so the namespaces backend cannot run.
    remedy: Start the dev or CI container with `--privileged`.
  host-user-namespaces:
    example: "missing  user namespaces: unshare: mount /proc failed: Operation not permitted"
    meaning: The kernel or a container forbids user namespaces, so the namespaces backend cannot run.
    remedy: >-
      On Ubuntu 24.04, run `sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0`. This allows user namespaces for all programs until the next
      boot. Start a dev or CI container with `--privileged`.
  host-links:
    example: "missing  bridge and veth interfaces: Unknown device type."
    meaning: The lab's network needs both kinds of interface.
    remedy: Run `sudo modprobe -a bridge veth`.
  host-nftables:
    example: "missing  nftables with NAT: Could not process rule: No such file or directory"
    meaning: Services and partitions are nftables rules.
    remedy: Run `sudo modprobe -a nf_tables nft_chain_nat nft_masq`.
  host-overlay:
    example: "missing  overlay mounts: mount: /run/lower: permission denied."
    meaning: The root file systems of nodes and containers are overlay mounts. A rootless lab needs Linux 5.11 for them.
    remedy: Run `sudo modprobe overlay`, or use a newer kernel.
  host-subordinate-ids:
    example: "missing  subordinate IDs: this user has no range in /etc/subuid and /etc/subgid"
    meaning: >-
      A rootless lab needs 65,536 subordinate IDs for its containers' users. Without them, `runAsUser` fails, and so do images that call `chown` or `su`,
      such as nginx. The pod of `lenj doctor` then runs as root, which the `restricted` Pod Security level refuses.
    remedy: Install `newuidmap`, run the `usermod` command that `lenj doctor` prints, and restart the lab.
  host-high-ids:
    example: "limited  high user IDs: only user IDs 0 to 65536 work"
    meaning: A pod with a higher `runAsUser`, `runAsGroup` or `fsGroup`, such as OpenShift's 1000650000, cannot start in a rootless lab.
    remedy: If you need such IDs, run the `usermod` command that `lenj doctor` prints, and restart the lab.
  host-low-ports:
    example: "limited  ports 80 and 443: only root can listen below port 1024"
    meaning: A rootless lab cannot publish lower ports on the host, as kind's `extraPortMappings` often do.
    remedy: Use higher ports, or run `sudo sysctl -w net.ipv4.ip_unprivileged_port_start=80`.
  host-cgroups:
    example: "missing  cgroup delegation: no writable cgroup has the cpu or memory controller"
    meaning: CPU limits have no effect, there are no usage metrics, and memory limits are enforced by sampling. A rootless lab gets cgroups from cgroup v2 under systemd.
    remedy: Apply the fix that `lenj doctor` prints, and restart the lab. On WSL2, set `systemd=true` in `/etc/wsl.conf`.
  host-cpu-cgroup:
    example: "missing  cgroup delegation: no writable cgroup has the cpu controller"
    meaning: CPU limits have no effect. systemd may not delegate this controller to users. With co-mounted cgroup v1 controllers, CPU limits need root.
    remedy: Apply the fix that `lenj doctor` prints, and restart the lab.
  host-bridge-family:
    example: "missing  the nftables bridge family: Could not process rule: Operation not supported"
    meaning: The lab has no traffic counters between hosts, and no faults on remote hosts. WSL2's kernel lacks this feature.
    remedy: If you need them, use a kernel with `CONFIG_NF_TABLES_BRIDGE`.
  host-writable-layers:
    example: "missing  disk storage for writable layers: the state directory is on overlayfs"
    meaning: What containers write outside volumes is kept in memory. That is usual in a dev or CI container.
    remedy: Put the state directory on a volume with ext4, XFS or Btrfs, and name it with `--state`.
  host-egress:
    example: "missing  slirp4netns with /dev/net/tun: slirp4netns not found"
    meaning: Pods reach nothing outside the lab. With `--egress`, a lab of root falls back to NAT, which fails if the host's firewall drops forwarded packets.
    remedy: Install slirp4netns or apply the printed fix, and restart with `lenj up --egress`.
  host-docker:
    example: "missing  Docker with Compose: docker not found"
    meaning: Only the Compose backend needs Docker.
    remedy: Install and start Docker Engine with its Compose plugin, or Docker Desktop. On Linux, your user must be in the group `docker`.
  compose-other-project:
    example: 'The state directory belongs to the Compose project "deploy", whose volumes "lenj" does not use'
    meaning: Compose keeps volumes by project. The lab in `deploy/state` last ran under another project name, so this start would create an empty cluster.
    remedy: >-
      Run `docker compose down`. To keep the cluster, put `COMPOSE_PROJECT_NAME=NAME` into `deploy/.env`. To start a new one, delete the old volumes with
      `docker compose -p NAME down -v`, and move or delete `deploy/state`.
  host-docker-credentials:
    example: "missing  Docker's registry credentials: cannot read /home/me/.docker/config.json: it is not a JSON object"
    meaning: Pulls cannot use the credentials of `docker login`, because the file cannot be read or names a helper that does not run.
    remedy: Repair the file's owner or content, or install the helper.
  objects-unreadable:
    example: "failed   Secrets and ConfigMaps can be read: cannot read the stored object /registry/secrets/default/owner: it is encrypted"
    meaning: A list failed, usually because the API server lacks the key that encrypted an object. With several API servers, only one is asked.
    remedy: Restart with the `--encryption-provider-config` that wrote the object, or delete it with `etcdctl del` (see `lenj env`).
  pod-refused:
    example: "failed   a pod is created: Internal error occurred: failed calling webhook \"check.example.com\""
    meaning: The API server refused an ordinary pod in the namespace `default`. The pod satisfies the `restricted` Pod Security level, and requests no resources.
    remedy: Correct or delete the webhook, policy or quota that the message names, unless you intend it to refuse such a pod.
  pod-not-scheduled:
    example: "failed   it is scheduled: 0/1 nodes are available: 1 node(s) were unschedulable."
    meaning: >-
      No node accepts the pod, or its binding was refused. If Kubernetes gives no reason, the scheduler is not working, has no profile `default-scheduler`,
      or has lost its permissions.
    remedy: Uncordon a node or remove its taint, or correct the webhook or policy that the message names. Otherwise see `lenj logs scheduler-1`.
  pod-not-started:
    example: "failed   it starts: MountVolume.SetUp failed for volume \"kube-api-access\": failed calling webhook \"check.example.com\""
    meaning: >-
      The kubelet could not mount the pod's token, set up its network or run the built-in image `lenj.local/web:1`. If Kubernetes gives no reason, the
      kubelet is slow, or cannot write the pod's status.
    remedy: See `lenj logs NODE/kubelet`. Check your webhooks, CNI plugins and `--registry-mirror`. On a busy host, raise `--timeout`.
  pod-no-dns:
    example: "failed   it resolves a name: getaddrinfo EAI_AGAIN kubernetes.default.svc"
    meaning: The pod got no address from cluster DNS.
    remedy: >-
      In a lab without a Service proxy, install one. Check the NetworkPolicies of `default`, the Service `kube-system/kube-dns`, the kubelet's `clusterDNS` and `clusterDomain`, and the proxy's mode.
      A proxy restores flushed nftables rules, routes and IP forwarding within ten seconds; after you edit single rules, restart it.
  pod-no-service:
    example: "failed   it reaches the kubernetes Service: no response from 10.96.0.1:443"
    meaning: The pod resolved the name, but could not open a TLS connection to the API server through its Service.
    remedy: Check the NetworkPolicies of `default`, network faults, the node's firewall and `lenj logs NODE/proxy`.
  pod-not-deleted:
    example: "failed   it is deleted: lenj-doctor-3fa2c1: admission webhook \"check.example.com\" denied the request"
    meaning: The API server refused to delete the pod, or stopped responding.
    remedy: Remove the obstacle, and delete the pod with kubectl.
