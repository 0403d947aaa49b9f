# The fleet `gpu`. Its workers dial both gateways, so they need no sidecar, service or disk of their own.
apiVersion: apps/v1
kind: Deployment
metadata: { name: gpu }
spec:
  # Each `kubectl apply` sets this again. Remove the line once KEDA scales the fleet.
  replicas: 0
  # A stopping worker hands its answers to its successor. That takes one spare GPU during an update.
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  selector: { matchLabels: { app: gpu } }
  template:
    metadata:
      labels: { app: gpu }
    spec:
      # The last worker finishes its answers, for up to 5 minutes.
      terminationGracePeriodSeconds: 330
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654, fsGroupChangePolicy: OnRootMismatch, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: worker
          image: mesh-worker
          envFrom: [{ configMapRef: { name: mesh } }]
          env:
            - { name: APP_API_TOKEN, valueFrom: { secretKeyRef: { name: app-api-token, key: token } } }
            - { name: Mesh__Instance, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: Mesh__Fleet__KeyFile, value: /fleet/gpu.key }
            - { name: Mesh__Fleet__Gateways, value: "worker-1:8443;worker-2:8443" }
            - { name: Mesh__Governance__Genesis, value: /genesis/genesis.json }
            - { name: Mesh__Apps__governance, value: "http://governance:8080" }
          ports: [{ name: http, containerPort: 8080 }]
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          startupProbe: { httpGet: { path: /alive, port: 8080 }, periodSeconds: 2, failureThreshold: 60 }
          readinessProbe: { httpGet: { path: /health, port: 8080 }, periodSeconds: 2, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /alive, port: 8080 }, timeoutSeconds: 5, failureThreshold: 6 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: models, mountPath: /models }
            - { name: fleet, mountPath: /fleet, readOnly: true }
            - { name: genesis, mountPath: /genesis, readOnly: true }
      volumes:
        - { name: data, emptyDir: {} }
        - { name: tmp, emptyDir: {} }
        - { name: models, persistentVolumeClaim: { claimName: models } }
        - { name: fleet, secret: { secretName: fleet-gpu, defaultMode: 0440 } }
        - { name: genesis, configMap: { name: genesis } }
