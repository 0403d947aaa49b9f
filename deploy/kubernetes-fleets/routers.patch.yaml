# The fleet `routers`. It names no number of replicas, so that applying it again does not undo `kubectl scale`.
apiVersion: apps/v1
kind: Deployment
metadata: { name: router }
spec:
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  template:
    metadata:
      annotations:
        # A router finishes its answers for up to 5 minutes, and needs its sidecar for them.
        # The block ends sooner, when /alive has failed three times: about 6 s after the router has gone.
        dapr.io/block-shutdown-duration: 320s
        dapr.io/app-health-probe-interval: "2"
        dapr.io/app-health-probe-timeout: "2000"
    spec:
      terminationGracePeriodSeconds: 330
      topologySpreadConstraints:
        - { maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: { matchLabels: { app: router } } }
      containers:
        - name: router
          env:
            - { name: Mesh__Instance, value: null, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: Mesh__Fleet__KeyFile, value: /fleet/routers.key }
            - { name: Mesh__Governance__Genesis, value: /genesis/genesis.json }
            - { name: Mesh__Database, valueFrom: { secretKeyRef: { name: postgres, key: connection } } }
          readinessProbe: { periodSeconds: 2 }
          resources: { requests: { cpu: 100m, memory: 256Mi } }
          volumeMounts:
            - { name: fleet, mountPath: /fleet, readOnly: true }
            - { name: genesis, mountPath: /genesis, readOnly: true }
      volumes:
        - { name: data, persistentVolumeClaim: null, emptyDir: {} }
        - { name: fleet, secret: { secretName: fleet-routers, defaultMode: 0440 } }
        - { name: genesis, configMap: { name: genesis } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: router-data }
$patch: delete
