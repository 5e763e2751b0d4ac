apiVersion: v1
kind: ConfigMap
metadata:
  name: shop
  labels:
    pin: {{ upper .Values.pin | quote }}
