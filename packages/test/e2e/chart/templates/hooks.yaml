apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-settings
  annotations: { helm.sh/hook: pre-install, helm.sh/hook-weight: "-1" }
data: { greeting: hello }
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-prepare
  annotations:
    helm.sh/hook: "pre-install,pre-upgrade"
    helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"
    lenj.dev/behaviour: '{"exit":{"afterMs":100,"code":0}}' # on fake nodes
spec:
  restartPolicy: Never
  containers:
    - name: prepare
      image: lenj.local/web:1
      command: [sh, -c, test "$greeting" = hello]
      envFrom: [{ configMapRef: { name: {{ .Release.Name }}-settings } }]
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"
    lenj.dev/behaviour: '{"exit":{"afterMs":100,"code":0}}'
spec:
  restartPolicy: Never
  containers:
    - name: test
      image: lenj.local/web:1
      command: [wget, -qO-, -T, "5", "http://{{ .Release.Name }}/"]
