apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-notes
data: { text: {{ .Values.text }} }
