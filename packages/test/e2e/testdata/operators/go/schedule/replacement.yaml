apiVersion: example.com/v1
kind: Report
metadata: {name: sales}
spec: {schedule: 0 5 * * 1, paused: true}
