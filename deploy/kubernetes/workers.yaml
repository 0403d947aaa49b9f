# deploy/render wrote this from deploy/helm.
# The pods worker-1 and worker-2. They are one StatefulSet because Dapr's operator keeps one service for an app id, and that can have one owner.
# Each has a folder of its own, with the key that names it in the governed mesh. A third one needs a replica, a service, and its address in settings.yaml.
apiVersion: v1
kind: Service
metadata: { name: worker-1 }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: worker-1 }
  ports: [{ name: http, port: 8080 }, { name: stream, port: 8081 }]
---
apiVersion: v1
kind: Service
metadata: { name: worker-2 }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: worker-2 }
  ports: [{ name: http, port: 8080 }, { name: stream, port: 8081 }]
---
apiVersion: v1
kind: Service
metadata: { name: worker }
spec: { clusterIP: None, selector: { app: worker } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: worker }
spec:
  serviceName: worker
  replicas: 2
  ordinals: { start: 1 }
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: worker } }
  # For the stages of split models, the prompt cache and CUDA's compiled kernels. docs/reference/older-releases.md says how to enlarge claims.
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 32Gi } } }
  template:
    metadata:
      labels: { app: worker, app.kubernetes.io/part-of: mesh }
      annotations:
        dapr.io/enabled: "true"
        dapr.io/app-health-check-path: "/alive"
        dapr.io/app-id: "expert-worker"
        dapr.io/app-port: "8080"
        dapr.io/block-shutdown-duration: "10s"
        dapr.io/enable-app-health-check: "true"
        dapr.io/max-body-size: "16Mi"
        dapr.io/api-token-secret: dapr-api-token
        dapr.io/app-token-secret: app-api-token
        dapr.io/env-from-secret: REDIS_PASSWORD=redis:password
    spec:
      # Answers get 8 s to move or finish, and the program gives up after 30 s.
      terminationGracePeriodSeconds: 40
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654, fsGroupChangePolicy: OnRootMismatch, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: worker
          image: mesh-worker
          # The service `gateway` leads to the first worker, so no other may be a gateway.
          command: [sh, -c, '[ "$Mesh__Instance" = worker-1 ] || unset Mesh__Gateway__Address; exec dotnet /app/Expert.Worker.dll']
          envFrom: [{ configMapRef: { name: mesh } }, { configMapRef: { name: gateway, optional: true } }]
          env:
            - { name: DAPR_API_TOKEN, valueFrom: { secretKeyRef: { name: dapr-api-token, key: token } } }
            - { name: APP_API_TOKEN, valueFrom: { secretKeyRef: { name: app-api-token, key: token } } }
            - { name: Mesh__Instance, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: Mesh__StreamHost, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: Mesh__Apps__governance, value: "http://governance:8080" }
            - { name: Mesh__Apps__router, value: "http://router:8080" }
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
        - { name: tmp, emptyDir: {} }
        - { name: models, persistentVolumeClaim: { claimName: models } }
