apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  template:
    spec:
      $patch: merge
      containers:
        - { name: web, resources: { limits: { memory: 64Mi } }, env: [{ name: STAGE, value: production }] }
        - { name: helper, $patch: delete }
        - { name: proxy, image: proxy }
