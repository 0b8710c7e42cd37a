apiVersion: example.com/v1
kind: Widget
metadata: { name: one }
spec: { size: 1, homeURL: here, tags: [a, b], parts: [{ name: x, podIP: none }] }
