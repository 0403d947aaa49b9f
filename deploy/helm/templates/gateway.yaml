# Where machines join. They can once the config map `gateway` names its public host (docs/guides/manifests.md).
apiVersion: v1
kind: Service
metadata: { name: gateway }
spec:
  {{- if .Values.gateway.host }}
  type: {{ .Values.gateway.serviceType }}
  {{- end }}
  selector: { statefulset.kubernetes.io/pod-name: worker-1 }
  ports: [{ name: gateway, port: 8443, targetPort: 8443 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: gateway }
spec:
  podSelector: { matchLabels: { statefulset.kubernetes.io/pod-name: worker-1 } }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 8443 }]
{{- with .Values.gateway.host }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: gateway }
data: { Mesh__Gateway__Address: 0.0.0.0, Mesh__Gateway__Host: {{ quote . }} }
{{- end }}
