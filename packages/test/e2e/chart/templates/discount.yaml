apiVersion: shop.example.com/v1
kind: Discount
metadata:
  name: {{ .Release.Name }}
spec:
  rates:
    - { item: tea, percent: {{ mul 10 (int .Values.version) }} }
    {{- if eq .Values.version "1" }}
    - { item: coffee, percent: 5 }
    {{- end }}
