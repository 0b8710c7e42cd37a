# The containers of a pod share its volumes and network. One writes a log file, and the other prints it.
apiVersion: v1
kind: Pod
metadata:
  name: sidecar
spec:
  containers:
    - name: writer
      image: lenj.local/web:1
      command:
        - sh
        - -c
        - n=0; while true; do n=$((n+1)); echo "line $n at $(date)" >> /var/log/app/app.log; sleep 1; done
      volumeMounts:
        - name: logs
          mountPath: /var/log/app
    - name: reader
      image: lenj.local/web:1
      command: ["sh", "-c", "touch /var/log/app/app.log; exec tail -n +1 -f /var/log/app/app.log"]
      volumeMounts:
        - name: logs
          mountPath: /var/log/app
  # These shells ignore SIGTERM, so a longer grace period would not help.
  terminationGracePeriodSeconds: 1
  volumes:
    - name: logs
      emptyDir: {} # created and deleted with the pod
