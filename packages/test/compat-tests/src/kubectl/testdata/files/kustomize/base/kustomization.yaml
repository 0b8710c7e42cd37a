resources: [app.yaml]
namePrefix: shop-
labels: [{ pairs: { app: shop }, includeSelectors: true }]
configMapGenerator:
  - { name: settings, literals: [level=info, 'quoted="<a b>"'], envs: [app.env], files: [app.env, other=app.env] }
  - { name: empty }
  - { name: plain, literals: [a=1], options: { disableNameSuffixHash: true, labels: { plain: "yes" } } }
secretGenerator:
  - { name: password, literals: [short=secret, long=012345678901234567890123456789012345678901234567890123456789] }
