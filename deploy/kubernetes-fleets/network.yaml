# Where the witnesses and the agent reach any router that is ready.
apiVersion: v1
kind: Service
metadata: { name: routers }
spec: { selector: { app: router }, ports: [{ name: http, port: 8080 }] }
---
# The fleet's workers lack the label that opens Redis and the mesh's other ports. They reach only the ledger and the gateways.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: witnesses }
spec:
  podSelector: { matchExpressions: [{ key: app, operator: In, values: [governance, worker] }] }
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app: gpu } } }]
      ports: [{ port: 8080 }, { port: 8443 }]
---
# Nobody dials them. To scrape their metrics, add a rule for port 8080.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: gpu }
spec:
  podSelector: { matchLabels: { app: gpu } }
  policyTypes: [Ingress]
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
