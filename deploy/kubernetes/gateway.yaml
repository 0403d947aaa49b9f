# Where machines join. Nothing listens there until the config map `gateway` is made (docs/deployment.md).
apiVersion: v1
kind: Service
metadata: { name: gateway }
spec: { selector: { statefulset.kubernetes.io/pod-name: worker-1 }, ports: [{ name: gateway, port: 8443, targetPort: 8443 }] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: gateway }
spec:
  podSelector: { matchLabels: { statefulset.kubernetes.io/pod-name: worker-1 } }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 8443 }]
