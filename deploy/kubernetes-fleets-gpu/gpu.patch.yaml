apiVersion: apps/v1
kind: Deployment
metadata: { name: gpu }
spec:
  template:
    spec:
      tolerations: [{ key: nvidia.com/gpu, operator: Exists, effect: NoSchedule }]
      containers:
        - name: worker
          image: mesh-worker-gpu
          resources: { limits: { nvidia.com/gpu: 1 } }
