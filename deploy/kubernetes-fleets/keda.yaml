# Scales the fleet `gpu` to ceil(peak / targetValue) workers, and to zero. It needs KEDA, and an API key in the secret `keda` (docs/fleets.md).
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata: { name: mesh }
spec:
  secretTargetRef: [{ parameter: token, name: keda, key: token }]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: gpu }
spec:
  scaleTargetRef: { name: gpu }
  minReplicaCount: 0
  maxReplicaCount: 3
  # The first request waits this long before a worker is started.
  pollingInterval: 5
  cooldownPeriod: 300
  triggers:
    - type: metrics-api
      authenticationRef: { name: mesh }
      metadata:
        # KEDA asks from its own namespace. Replace `default` with the mesh's.
        url: http://mesh.default.svc/mesh/demand
        valueLocation: fleets.gpu.peak
        # Half of a worker's 16 slots, so that the next one starts before requests wait.
        targetValue: "8"
        activationTargetValue: "0"
        authMode: bearer
