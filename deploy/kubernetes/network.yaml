# deploy/render wrote this from deploy/helm.
# The mesh's pods speak to each other and to Redis, which nobody else may; people reach the router's port alone.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: mesh }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/part-of: mesh } }
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/part-of: mesh } } }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: router }
spec:
  podSelector: { matchLabels: { app: router } }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 8080 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: redis }
spec:
  podSelector: { matchLabels: { app: redis } }
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/part-of: mesh } } }]
      ports: [{ port: 6379 }]
