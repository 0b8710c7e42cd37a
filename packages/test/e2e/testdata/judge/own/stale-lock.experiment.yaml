name: A lock file prevents the restart after a crash
duration: 4s
manifests: [code.yaml, db.yaml]
faults: [{ at: 1s, kill: pod/db-0 }]
expect: { healedWithin: 15s }
