# While a node is drained, two of the three witnesses keep the quorum, and one of them is a gateway.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: witnesses }
spec:
  minAvailable: 2
  selector: { matchExpressions: [{ key: app, operator: In, values: [governance, worker] }] }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: router }
spec: { maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow, selector: { matchLabels: { app: router } } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: gpu }
spec: { maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow, selector: { matchLabels: { app: gpu } } }
