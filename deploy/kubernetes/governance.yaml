# deploy/render wrote this from deploy/helm.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: governance-data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: selfprompt-data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
# Governance, and the agent that looks for improvements. Without a genesis from `mesh init`, the mesh answers ungoverned.
apiVersion: v1
kind: Service
metadata: { name: governance }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: governance }, ports: [{ name: http, port: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: selfprompt }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: selfprompt }, ports: [{ name: http, port: 8080 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: governance }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: governance } }
  template:
    metadata:
      labels: { app: governance, app.kubernetes.io/part-of: mesh }
      annotations:
        dapr.io/enabled: "true"
        dapr.io/app-health-check-path: "/alive"
        dapr.io/app-id: "governance"
        dapr.io/app-port: "8080"
        dapr.io/enable-app-health-check: "true"
        dapr.io/max-body-size: "16Mi"
        dapr.io/api-token-secret: dapr-api-token
        dapr.io/app-token-secret: app-api-token
        dapr.io/env-from-secret: REDIS_PASSWORD=redis:password
    spec:
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654, fsGroupChangePolicy: OnRootMismatch, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: governance
          image: mesh-governance
          envFrom: [{ configMapRef: { name: mesh } }, { secretRef: { name: mesh-notify, optional: true } }]
          env:
            - { name: DAPR_API_TOKEN, valueFrom: { secretKeyRef: { name: dapr-api-token, key: token } } }
            - { name: APP_API_TOKEN, valueFrom: { secretKeyRef: { name: app-api-token, key: token } } }
            - { name: Mesh__Instance, value: governance }
            - { name: Mesh__Governance__Service__ApiKeyFile, value: /keys/governance }
          ports: [{ name: http, containerPort: 8080 }]
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          startupProbe: { httpGet: { path: /alive, port: 8080 }, periodSeconds: 2, failureThreshold: 60 }
          readinessProbe: { httpGet: { path: /health, port: 8080 }, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /alive, port: 8080 }, timeoutSeconds: 5, failureThreshold: 6 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: keys, mountPath: /keys, readOnly: true }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: governance-data } }
        - { name: tmp, emptyDir: {} }
        - { name: keys, secret: { secretName: mesh-keys } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: selfprompt }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: selfprompt } }
  template:
    metadata:
      labels: { app: selfprompt, app.kubernetes.io/part-of: mesh }
      annotations:
        dapr.io/enabled: "true"
        dapr.io/app-health-check-path: "/alive"
        dapr.io/app-id: "selfprompt"
        dapr.io/app-port: "8080"
        dapr.io/enable-app-health-check: "true"
        dapr.io/max-body-size: "16Mi"
        dapr.io/api-token-secret: dapr-api-token
        dapr.io/app-token-secret: app-api-token
        dapr.io/env-from-secret: REDIS_PASSWORD=redis:password
    spec:
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654, fsGroupChangePolicy: OnRootMismatch, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: selfprompt
          image: mesh-selfprompt
          envFrom: [{ configMapRef: { name: mesh } }]
          env:
            - { name: DAPR_API_TOKEN, valueFrom: { secretKeyRef: { name: dapr-api-token, key: token } } }
            - { name: APP_API_TOKEN, valueFrom: { secretKeyRef: { name: app-api-token, key: token } } }
            - { name: Mesh__Instance, value: selfprompt }
            - { name: Mesh__SelfPrompt__Router, value: "http://router:8080" }
            - { name: Mesh__SelfPrompt__ApiKeyFile, value: /keys/selfprompt }
          ports: [{ name: http, containerPort: 8080 }]
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          startupProbe: { httpGet: { path: /alive, port: 8080 }, periodSeconds: 2, failureThreshold: 60 }
          readinessProbe: { httpGet: { path: /health, port: 8080 }, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /alive, port: 8080 }, timeoutSeconds: 5, failureThreshold: 6 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: keys, mountPath: /keys, readOnly: true }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: selfprompt-data } }
        - { name: tmp, emptyDir: {} }
        - { name: keys, secret: { secretName: mesh-keys } }
