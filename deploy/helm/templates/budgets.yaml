{{- if and .Values.fleets .Values.disruptionBudgets.enabled }}
# While a node is drained, two of the three witnesses keep the quorum, and one of them is a gateway.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: witnesses }
spec:
  minAvailable: 2
  selector: {{ include "mesh.witnesses" . }}
{{- range append (keys .Values.fleets | sortAlpha) "router" }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: {{ quote . }} }
spec: { maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow, selector: { matchLabels: { app: {{ quote . }} } } }
{{- end }}
{{- end }}
