# An Indexed Job: three completions, two in parallel. Each pod gets its own index.
apiVersion: batch/v1
kind: Job
metadata:
  name: batch
spec:
  completions: 3
  parallelism: 2
  completionMode: Indexed
  ttlSecondsAfterFinished: 600
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: main
          image: lenj.local/web:1
          command: [sh, -c, "echo piece $JOB_COMPLETION_INDEX"]
