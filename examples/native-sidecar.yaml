# A native sidecar is an init container with `restartPolicy: Always`. It passes its startup probe before the main container starts,
# and is stopped after it. Ordinary init containers run to completion, one after the other.
apiVersion: v1
kind: Pod
metadata:
  name: native-sidecar
spec:
  initContainers:
    - name: prepare
      image: lenj.local/web:1
      command: ["sh", "-c", "echo prepared > /prepared/state"]
      volumeMounts:
        - name: prepared
          mountPath: /prepared
    - name: helper
      image: lenj.local/web:1
      restartPolicy: Always
      env:
        - name: PORT
          value: "8081"
      startupProbe:
        httpGet:
          path: /healthz
          port: 8081
        periodSeconds: 1
        # The default threshold would kill it after three seconds, which is too soon on a busy host.
        failureThreshold: 60
  containers:
    - name: web
      image: lenj.local/web:1
      volumeMounts:
        - name: prepared
          mountPath: /prepared
  volumes:
    - name: prepared
      emptyDir: {}
