{{- with .Values.secrets }}
{{- $all := dict
  "mesh-keys" (merge (dict "api-keys" .apiKeysFile) .apiKeys)
  "node-keys" (dict "governance.key" .nodeKeys.governance "worker-1.key" (get .nodeKeys "worker-1") "worker-2.key" (get .nodeKeys "worker-2"))
  "log-key" (dict "log.key" .logKey)
  "agent-key" (dict "agent.key" .agentKey)
  "dapr-api-token" (dict "token" .daprToken)
  "app-api-token" (dict "token" .appToken)
  "redis" (dict "password" .redisPassword) }}
{{- if not $.Values.store.postgres.host }}
{{- $_ := set $all "postgres" (dict "password" .postgresPassword) }}
{{- end }}
{{- range $name, $key := .fleetKeys }}
{{- $_ := set $all (printf "fleet-%s" $name) (dict (printf "%s.key" $name) $key) }}
{{- end }}
{{- range $name, $files := $all }}
---
apiVersion: v1
kind: Secret
metadata: { name: {{ $name }} }
data:
  {{- range $file, $text := $files }}
  {{ $file }}: {{ b64enc $text | quote }}
  {{- end }}
{{- end }}
{{- end }}
