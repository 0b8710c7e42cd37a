# Needs configmap.yaml and secret.yaml. The container waits with CreateContainerConfigError until both exist.
apiVersion: v1
kind: Pod
metadata:
  name: configured
spec:
  containers:
    - name: web
      image: lenj.local/web:1
      env:
        - name: GREETING
          valueFrom:
            configMapKeyRef:
              name: settings
              key: greeting
        - name: PASSWORD
          valueFrom:
            secretKeyRef:
              name: credentials
              key: password
      envFrom:
        # Every key of the Secret becomes a variable: LOGIN_username and LOGIN_password.
        - prefix: LOGIN_
          secretRef:
            name: credentials
      volumeMounts:
        - name: settings
          mountPath: /etc/config
        - name: credentials
          mountPath: /etc/secret
          readOnly: true
      readinessProbe:
        httpGet:
          path: /healthz
          port: 8080
        periodSeconds: 1
  volumes:
    # One file for each key. The files follow changes to the ConfigMap; environment variables do not.
    - name: settings
      configMap:
        name: settings
    - name: credentials
      secret:
        secretName: credentials
        defaultMode: 0400
