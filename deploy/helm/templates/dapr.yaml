{{- if .Values.dapr.installed }}
{{ include "dapr.components" . }}
{{- else }}
apiVersion: v1
kind: ConfigMap
metadata: { name: dapr-components }
data:
  components.yaml: |
    {{- include "dapr.components" . | nindent 4 }}
---
# Dapr's control plane for this mesh alone. It has no sentry, so only the network policy `mesh` keeps others out.
apiVersion: v1
kind: Service
metadata: { name: dapr }
spec: { selector: { app: dapr }, ports: [{ name: placement, port: 50005 }, { name: scheduler, port: 50006 }] }
---
{{ include "mesh.claim" (list . "dapr-data" "8Gi") }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: dapr }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: dapr } }
  template:
    metadata:
      labels: { app: dapr, app.kubernetes.io/part-of: mesh }
    spec:
      {{- include "mesh.pod" . | nindent 6 }}
      containers:
        - name: placement
          image: daprio/placement:{{ .Values.dapr.version }}
          command: [/placement]
          args: [--port=50005, --healthz-port=8082, --enable-metrics=false]
          {{ include "mesh.restricted" . }}
          resources: { requests: { cpu: 20m, memory: 32Mi } }
          readinessProbe: { httpGet: { path: /healthz, port: 8082 }, periodSeconds: 2, timeoutSeconds: 5 }
        - name: scheduler
          image: daprio/scheduler:{{ .Values.dapr.version }}
          command: [/scheduler]
          args: [--port=50006, --healthz-port=8083, --enable-metrics=false, "--override-broadcast-host-port=dapr:50006", --etcd-data-dir=/data/etcd]
          {{ include "mesh.restricted" . }}
          resources: { requests: { cpu: 50m, memory: 128Mi } }
          readinessProbe: { httpGet: { path: /healthz, port: 8083 }, periodSeconds: 2, timeoutSeconds: 5 }
          volumeMounts: [{ name: data, mountPath: /data }]
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: dapr-data } }
{{- end }}
