title: kind and k3d files
codes:
  cluster-setting-unsupported:
    example: |
      Lenj does not support these settings:
        networking.kubeProxyMode
      Change or remove them, or use kind itself for this cluster.
    meaning: >-
      The file has settings that would change the cluster's behaviour and that Lenj cannot honour. The message lists all of them, and nothing was created.
      Lenj accepts settings that kind ignores too, values that Lenj has anyway, and settings that affect only logging or speed.
    remedy: Change or remove the listed settings. If `lenj up --config` refused a kind file, try `lenj kind create cluster --config`, which supports more.
