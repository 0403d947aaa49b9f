{{- if and .Values.fleets (not .Values.store.postgres.host) }}
# The routers' tables: request records and usage. The ledger stays in Redis.
apiVersion: v1
kind: Service
metadata: { name: postgres }
spec: { selector: { app: postgres }, ports: [{ name: postgres, port: 5432 }] }
---
{{ include "mesh.claim" (list . "postgres-data" "8Gi") }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: postgres }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: postgres } }
  template:
    metadata:
      labels: { app: postgres }
    spec:
      enableServiceLinks: false
      # 999 is the image's user `postgres`.
      securityContext: { runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: postgres
          image: postgres:15
          env:
            - { name: POSTGRES_USER, value: mesh }
            - { name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: postgres, key: password } } }
            # PostgreSQL must own its folder, and the volume belongs to root.
            - { name: PGDATA, value: /data/postgres }
          ports: [{ name: postgres, containerPort: 5432 }]
          {{ include "mesh.restricted" . }}
          readinessProbe: { exec: { command: [pg_isready, --host=127.0.0.1, --username=mesh] }, periodSeconds: 5, timeoutSeconds: 5 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: run, mountPath: /var/run/postgresql }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: postgres-data } }
        - { name: run, emptyDir: {} }
        - { name: tmp, emptyDir: {} }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: postgres }
spec:
  podSelector: { matchLabels: { app: postgres } }
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app: router } } }]
      ports: [{ port: 5432 }]
{{- end }}
