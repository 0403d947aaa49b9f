{{- if .Values.keda.enabled }}
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata: { name: mesh }
spec:
  secretTargetRef: [{ parameter: token, name: mesh-keys, key: scaler }]
{{- range $name, $fleet := .Values.fleets }}
---
# Scales the fleet to ceil(peak / targetValue) workers.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: {{ quote $name }} }
spec:
  scaleTargetRef: { name: {{ quote $name }} }
  minReplicaCount: {{ dig "minReplicas" 0 $fleet }}
  maxReplicaCount: {{ dig "maxReplicas" 3 $fleet }}
  # The first request waits this long before a worker is started.
  pollingInterval: 5
  cooldownPeriod: 300
  triggers:
    - type: metrics-api
      authenticationRef: { name: mesh }
      metadata:
        url: http://mesh.{{ $.Release.Namespace }}.svc/mesh/demand
        valueLocation: fleets.{{ $name }}.peak
        targetValue: {{ dig "targetRequests" 8 $fleet | quote }}
        activationTargetValue: "0"
        authMode: bearer
{{- end }}
{{- end }}
