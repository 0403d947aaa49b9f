# Two workers. Each has a folder of its own, with the key that names it in the governed mesh; for a third one copy the second.
apiVersion: v1
kind: Service
metadata: { name: worker-1 }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: worker-1 }, ports: [{ name: http, port: 8080 }, { name: stream, port: 8081 }] }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: worker-1-data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker-1 }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: worker-1 } }
  template:
    metadata:
      labels: { app: worker-1, app.kubernetes.io/part-of: mesh }
      annotations:
        dapr.io/enabled: "true"
        dapr.io/app-id: expert-worker
        dapr.io/app-port: "8080"
        dapr.io/max-body-size: 16Mi
        dapr.io/enable-app-health-check: "true"
        dapr.io/app-health-check-path: /alive
        dapr.io/api-token-secret: dapr-api-token
        dapr.io/app-token-secret: app-api-token
        dapr.io/env-from-secret: REDIS_PASSWORD=redis:password
    spec:
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654, fsGroupChangePolicy: OnRootMismatch, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: worker-1
          image: mesh-worker
          envFrom: [{ configMapRef: { name: mesh } }, { configMapRef: { name: gateway, optional: true } }]
          env:
            - { name: DAPR_API_TOKEN, valueFrom: { secretKeyRef: { name: dapr-api-token, key: token } } }
            - { name: APP_API_TOKEN, valueFrom: { secretKeyRef: { name: app-api-token, key: token } } }
            - { name: Mesh__Instance, value: worker-1 }
            - { name: Mesh__StreamHost, value: worker-1 }
            - { name: Mesh__Apps__governance, value: "http://governance:8080" }
          ports: [{ name: http, containerPort: 8080 }, { name: stream, containerPort: 8081 }, { name: gateway, containerPort: 8443 }]
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          startupProbe: { httpGet: { path: /alive, port: 8080 }, periodSeconds: 2, failureThreshold: 60 }
          readinessProbe: { httpGet: { path: /health, port: 8080 }, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /alive, port: 8080 }, timeoutSeconds: 5, failureThreshold: 6 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: models, mountPath: /models }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: worker-1-data } }
        - { name: tmp, emptyDir: {} }
        - { name: models, persistentVolumeClaim: { claimName: models } }
---
apiVersion: v1
kind: Service
metadata: { name: worker-2 }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: worker-2 }, ports: [{ name: http, port: 8080 }, { name: stream, port: 8081 }] }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: worker-2-data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker-2 }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: worker-2 } }
  template:
    metadata:
      labels: { app: worker-2, app.kubernetes.io/part-of: mesh }
      annotations:
        dapr.io/enabled: "true"
        dapr.io/app-id: expert-worker
        dapr.io/app-port: "8080"
        dapr.io/max-body-size: 16Mi
        dapr.io/enable-app-health-check: "true"
        dapr.io/app-health-check-path: /alive
        dapr.io/api-token-secret: dapr-api-token
        dapr.io/app-token-secret: app-api-token
        dapr.io/env-from-secret: REDIS_PASSWORD=redis:password
    spec:
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654, fsGroupChangePolicy: OnRootMismatch, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: worker-2
          image: mesh-worker
          envFrom: [{ configMapRef: { name: mesh } }]
          env:
            - { name: DAPR_API_TOKEN, valueFrom: { secretKeyRef: { name: dapr-api-token, key: token } } }
            - { name: APP_API_TOKEN, valueFrom: { secretKeyRef: { name: app-api-token, key: token } } }
            - { name: Mesh__Instance, value: worker-2 }
            - { name: Mesh__StreamHost, value: worker-2 }
            - { name: Mesh__Apps__governance, value: "http://governance:8080" }
          ports: [{ name: http, containerPort: 8080 }, { name: stream, containerPort: 8081 }]
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          startupProbe: { httpGet: { path: /alive, port: 8080 }, periodSeconds: 2, failureThreshold: 60 }
          readinessProbe: { httpGet: { path: /health, port: 8080 }, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /alive, port: 8080 }, timeoutSeconds: 5, failureThreshold: 6 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: models, mountPath: /models }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: worker-2-data } }
        - { name: tmp, emptyDir: {} }
        - { name: models, persistentVolumeClaim: { claimName: models } }
