# A stream of pods for the example scheduler. The Job completes only if each of them is bound.
apiVersion: batch/v1
kind: Job
metadata: { name: work }
spec:
  completions: 30
  parallelism: 15
  template:
    spec:
      schedulerName: example
      restartPolicy: Never
      containers:
        - { name: work, image: "lenj.local/web:1", command: [sleep, "1"] }
