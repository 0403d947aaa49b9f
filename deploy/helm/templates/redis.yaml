{{- $isStore := not .Values.store.postgres.host -}}
{{- if $isStore }}
# The store and broker of components/containers. It keeps what it acknowledged: the ledger lies there.
# Redis exits when its disk is full. Stored images take up to 512 MiB, and a rewrite of the log needs three times the data.
{{ include "mesh.claim" (list . "redis-data" "8Gi") }}
---
{{- end }}
apiVersion: v1
kind: Service
metadata: { name: redis }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: redis }, ports: [{ name: redis, port: 6379 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: redis }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: redis } }
  template:
    metadata:
      labels: { app: redis }
      {{- with (.Values.secrets).redisPassword }}
      annotations: { checksum/password: {{ sha256sum . | quote }} }
      {{- end }}
    spec:
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: redis
          image: redis:7
          command: [sh, -c, 'exec redis-server --requirepass "$REDISCLI_AUTH" --appendonly yes --appendfsync always --dir /data']
          env:
            - { name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: redis, key: password } } }
          ports: [{ name: redis, containerPort: 6379 }]
          {{ include "mesh.restricted" . }}
          readinessProbe: { exec: { command: [redis-cli, ping] } }
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        - { name: data, {{ if $isStore }}persistentVolumeClaim: { claimName: redis-data }{{ else }}emptyDir: {}{{ end }} }
