apiVersion: example.com/v1
kind: Hibernation
metadata: {name: night}
spec: {target: web, asleep: false}
