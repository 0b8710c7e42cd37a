apiVersion: v1
kind: Pod
metadata: { name: talker, labels: { app: talker } }
spec:
  initContainers: [{ name: setup, image: lenj.local/web:1, command: [echo, ready] }]
  containers:
    - { name: main, image: lenj.local/web:1, command: [sh, -c, "seq 15; sleep 25; echo late; sleep 9999"] }
    - { name: crash, image: lenj.local/web:1, command: [sh, -c, "date; exit 1"] }
