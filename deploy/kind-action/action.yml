name: Lenj in place of kind
description: Creates a Lenj cluster that looks like kind's, and puts `kind`, `lenj` and a `docker` wrapper on the PATH. It takes the inputs of helm/kind-action.
branding: { color: blue, icon: anchor }
inputs:
  cluster_name:
    description: Name of the cluster
    default: chart-testing
  config:
    description: Path of a kind configuration
  node_image:
    description: Node image, whose tag selects the Kubernetes version
  kubeconfig:
    description: Path of the kubeconfig to write
  install_only:
    description: Install the commands, but create no cluster
    default: "false"
  ignore_failed_clean:
    description: Do not fail the job if the cluster cannot be deleted
    default: "false"
  registry:
    description: Serve an image registry for the host and the cluster
    default: "false"
  registry_name:
    description: Host name of that registry
    default: kind-registry
  registry_port:
    description: Port of that registry
    default: "5000"
  kubectl_version:
    description: The runner's kubectl is used, with a warning if it has another version than this
  wait:
    description: No effect, because the action always waits until the cluster is ready
    default: 60s
  verbosity:
    description: No effect
    default: "0"
  version:
    description: No effect, because the action's ref selects the version of Lenj
  registry_image:
    description: No effect, because the registry is built in
  registry_enable_delete:
    description: No effect, because the registry always allows deletions
  cloud_provider:
    description: No effect, because LoadBalancer Services always get an address
outputs:
  LOCAL_REGISTRY:
    description: The registry's HOST:PORT
runs:
  using: node24
  main: main.mjs
  post: post.mjs
