command: [node, ../report.js]
setup: [crd.yaml]
steps:
  - apply: sales.yaml
  - { patch: scheduledreport/sales, merge: { spec: { schedule: "0 6 1 10 *" } } }
  - delete: scheduledreport/sales
