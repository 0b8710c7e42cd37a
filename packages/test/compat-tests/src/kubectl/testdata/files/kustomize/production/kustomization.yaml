apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../base, more.yaml]
namespace: production
nameSuffix: -v2
commonLabels: { stage: production }
labels: [{ pairs: { owner: team } }, { pairs: { cost: high }, includeTemplates: true }]
commonAnnotations: { note: hello }
replicas: [{ name: web, count: 3 }]
images:
  - { name: web, newTag: "2" }
  - { name: "registry.example:5000/init", newName: init }
configMapGenerator: [{ name: settings, behavior: merge, literals: [level=warn] }]
patches:
  - path: resources.yaml
  - target: { kind: Service, name: w.* }
    patch: |
      - { op: replace, path: /spec/ports/0/port, value: 8080 }
  - patch: |
      { $patch: delete, apiVersion: v1, kind: ConfigMap, metadata: { name: unwanted } }
