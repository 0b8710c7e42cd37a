apiVersion: example.com/v1
kind: Reservation
metadata: {name: batch}
spec: {quota: team, pods: 5}
