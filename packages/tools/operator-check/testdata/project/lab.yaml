command: [node, operator.mjs]
namespace: sites
setup: [config/default]
quiet: 300ms
steps:
  - apply: config/samples
  - wait: Site/shop
    for: object.status.serves == "version 1"
