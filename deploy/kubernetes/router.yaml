# deploy/render wrote this from deploy/helm.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: router-data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
# The router. People reach it by the service `mesh`, the other nodes by its own name, whether it is ready or not: a halt has to come through.
apiVersion: v1
kind: Service
metadata: { name: mesh }
spec: { selector: { app: router }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: router }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: router }, ports: [{ name: http, port: 8080 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: router }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: router } }
  template:
    metadata:
      labels: { app: router, app.kubernetes.io/part-of: mesh }
      annotations:
        dapr.io/enabled: "true"
        dapr.io/app-health-check-path: "/alive"
        dapr.io/app-id: "router"
        dapr.io/app-port: "8080"
        dapr.io/block-shutdown-duration: "10s"
        dapr.io/enable-app-health-check: "true"
        dapr.io/max-body-size: "16Mi"
        dapr.io/api-token-secret: dapr-api-token
        dapr.io/app-token-secret: app-api-token
        dapr.io/env-from-secret: REDIS_PASSWORD=redis:password
    spec:
      # Answers get 5 s to finish, and the program gives up after 30 s.
      terminationGracePeriodSeconds: 40
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654, fsGroupChangePolicy: OnRootMismatch, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: router
          image: mesh-router
          envFrom: [{ configMapRef: { name: mesh } }]
          env:
            - { name: DAPR_API_TOKEN, valueFrom: { secretKeyRef: { name: dapr-api-token, key: token } } }
            - { name: APP_API_TOKEN, valueFrom: { secretKeyRef: { name: app-api-token, key: token } } }
            - { name: Mesh__Instance, value: router }
            # The workers send the list of models, their tokenizers and the gate.
            - { name: Mesh__Models, value: "workers:" }
            - { name: Mesh__ApiKeysFile, value: /keys/api-keys }
            - { name: Mesh__Apps__governance, value: "http://governance:8080" }
            - { name: Mesh__Apps__selfprompt, value: "http://selfprompt:8080" }
          ports: [{ name: http, containerPort: 8080 }]
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          startupProbe: { httpGet: { path: /alive, port: 8080 }, periodSeconds: 2, failureThreshold: 1800 }
          readinessProbe: { httpGet: { path: /health, port: 8080 }, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /alive, port: 8080 }, timeoutSeconds: 5, failureThreshold: 6 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: keys, mountPath: /keys, readOnly: true }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: router-data } }
        - { name: tmp, emptyDir: {} }
        - { name: keys, secret: { secretName: mesh-keys } }
