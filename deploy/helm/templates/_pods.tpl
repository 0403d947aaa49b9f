{{/* The parts that the pods share. A definition with a `list` takes the root first. */}}

{{- define "mesh.image" -}}
{{- $image := (first .).Values.image -}}
{{ with $image.registry }}{{ trimSuffix "/" . }}/{{ end }}{{ last . }}{{ with $image.tag }}:{{ . }}{{ end }}
{{- end }}

{{- define "mesh.pod" -}}
enableServiceLinks: false
securityContext: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654, fsGroupChangePolicy: OnRootMismatch, seccompProfile: { type: RuntimeDefault } }
{{- with .Values.image.pullSecrets }}
imagePullSecrets: [{{ range . }}{ name: {{ quote . }} }, {{ end }}]
{{- end }}
{{- end }}

{{- define "mesh.restricted" -}}
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
{{- end }}

{{/* list: the seconds that a start may take, and true for a fleet's replica, whose readiness is asked more often, as requests wait. */}}
{{- define "mesh.probes" -}}
startupProbe: { httpGet: { path: /alive, port: 8080 }, periodSeconds: 2, failureThreshold: {{ div (first .) 2 }} }
readinessProbe: { httpGet: { path: /health, port: 8080 }, {{ if last . }}periodSeconds: 2, {{ end }}timeoutSeconds: 5 }
livenessProbe: { httpGet: { path: /alive, port: 8080 }, timeoutSeconds: 5, failureThreshold: 6 }
{{- end }}

{{/* list: root, name, size. It outlives `helm uninstall`. */}}
{{- define "mesh.claim" -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: {{ index . 1 }}, annotations: { helm.sh/resource-policy: keep } }
spec: {{ include "mesh.claimSpec" (list (first .) (last .)) }}
{{- end }}

{{/* list: root, size. */}}
{{- define "mesh.claimSpec" -}}
{ accessModes: [ReadWriteOnce], {{ with (first .).Values.store.storageClass }}storageClassName: {{ quote . }}, {{ end }}resources: { requests: { storage: {{ last . }} } } }
{{- end }}

{{/* A pod reads these only at its start, so a change must replace it. Keys are read again without a restart. */}}
{{- define "mesh.checksum" -}}
{{- $v := .Values -}}
checksum/settings: {{ list (include "mesh.settings" .) $v.gateway.host $v.store.postgres (pick ($v.secrets | default dict) "daprToken" "appToken" "redisPassword") | toJson | sha256sum | quote }}
{{- end }}

{{- define "mesh.routerUrl" -}}
http://{{ if .Values.fleets }}routers{{ else }}router{{ end }}:8080
{{- end }}

{{- define "mesh.hubToken" -}}
- { name: HF_TOKEN, valueFrom: { secretKeyRef: { name: {{ quote .Values.hubSecret }}, key: token } } }
{{- end }}

{{/* More entries of a list `envFrom`. A variable's name may have the hyphens of a header, as long as no shell starts the program. */}}
{{- define "mesh.toolHeaders" -}}
{{- range $name, $server := .Values.tools.servers }}
{{- with $server.headersSecret }}, { prefix: Mesh__Tools__Servers__{{ $name }}__Headers__, secretRef: { name: {{ quote . }} } }{{ end }}
{{- end }}
{{- end }}

{{- define "mesh.modelsVolume" -}}
- { name: models, persistentVolumeClaim: { claimName: {{ .Values.sharedModels.existingClaim | default "models" }} } }
{{- end }}

{{/* What a witness gets where `mesh init` made its key. The mount shows it only its own. */}}
{{- define "mesh.witnessEnv" -}}
- { name: Mesh__Governance__NodeKeyFile, value: /node.key }
- { name: Mesh__Governance__Genesis, value: /genesis/genesis.json }
{{- end }}

{{- define "mesh.witnessMounts" -}}
- { name: node-keys, mountPath: /node.key, subPathExpr: "$(Mesh__Instance).key", readOnly: true }
- { name: genesis, mountPath: /genesis, readOnly: true }
{{- end }}

{{- define "mesh.witnessSpread" -}}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {{ include "mesh.witnesses" . }}
{{- end }}

{{- define "mesh.witnesses" -}}
{ matchExpressions: [{ key: app, operator: In, values: [governance, worker] }] }
{{- end }}

{{- define "mesh.fleetWorkers" -}}
{ matchExpressions: [{ key: app, operator: In, values: {{ keys .Values.fleets | sortAlpha | toJson }} }] }
{{- end }}
