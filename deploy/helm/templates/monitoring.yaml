{{- with .Values.monitoring }}
{{- if .enabled }}
{{- $others := concat (list "governance" "worker" "selfprompt") (keys $.Values.fleets | sortAlpha) }}
{{- range $name, $apps := dict "mesh-routers" (list "router") "mesh-services" $others }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: { name: {{ $name }}, labels: {{ toJson $.Values.monitoring.labels }} }
spec:
  selector: { matchExpressions: [{ key: app, operator: In, values: {{ toJson $apps }} }] }
  podMetricsEndpoints:
    - port: http
      interval: 15s
      relabelings: [{ action: replace, targetLabel: job, replacement: mesh }]
      {{- if eq $name "mesh-routers" }}
      authorization: { credentials: { name: mesh-keys, key: scaler } }
      {{- end }}
---
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: { name: mesh, labels: {{ toJson .labels }} }
spec:
  {{- $.Files.Get "monitoring/alerts.yaml" | replace `job="mesh"` (printf `job="mesh",namespace="%s"` $.Release.Namespace) | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: mesh-dashboard, labels: { grafana_dashboard: "1" } }
data: { mesh.json: {{ $.Files.Get "monitoring/dashboard.json" | toJson }} }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: monitoring }
spec:
  podSelector: { matchExpressions: [{ key: app, operator: In, values: {{ toJson $others }} }] }
  policyTypes: [Ingress]
  ingress:
    - from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ quote .namespace }} } } }]
      ports: [{ port: 8080 }]
{{- end }}
{{- end }}
