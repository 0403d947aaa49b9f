# deploy/render wrote this from deploy/helm.
# The store and broker of components/containers. It keeps what it acknowledged: the ledger lies there.
# Redis exits when its disk is full. Stored images take up to 512 MiB, and a rewrite of the log needs three times the data.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: redis-data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 8Gi } } }
---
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
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          readinessProbe: { exec: { command: [redis-cli, ping] } }
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: redis-data } }
