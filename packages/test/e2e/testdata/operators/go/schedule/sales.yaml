apiVersion: example.com/v1
kind: Report
metadata: {name: sales}
spec: {schedule: 0 3 * * *, paused: true}
