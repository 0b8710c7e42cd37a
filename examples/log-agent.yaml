# A DaemonSet: one pod on each node, which prints the logs of the other pods there.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: log-agent
spec:
  selector:
    matchLabels:
      app: log-agent
  template:
    metadata:
      labels:
        app: log-agent
    spec:
      terminationGracePeriodSeconds: 1
      tolerations: # run on every node, whatever its taints
        - operator: Exists
      containers:
        - name: agent
          image: lenj.local/web:1
          env:
            - name: NODE
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          # Files are named POD_NAMESPACE_CONTAINER-ID.log. The agent skips its own log, to avoid a loop.
          command:
            - sh
            - -c
            - |
              mkdir -p /tmp/read
              while sleep 1; do
                for file in /var/log/containers/*.log; do
                  name=${file##*/}
                  case $name in log-agent-*) continue ;; esac
                  read=$(cat /tmp/read/$name 2>/dev/null || echo 0)
                  size=$(stat -L -c %s $file)
                  [ $size -ge $read ] || read=0
                  tail -c +$((read + 1)) $file | head -c $((size - read)) | sed "s|^|$NODE ${name%-*} |"
                  echo $size > /tmp/read/$name
                done
              done
          volumeMounts:
            - name: logs
              mountPath: /var/log
              readOnly: true
      volumes:
        - name: logs
          hostPath:
            path: /var/log
