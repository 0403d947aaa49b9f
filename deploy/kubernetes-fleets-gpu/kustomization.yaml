# Fleets with one NVIDIA GPU for each worker of `gpu`: kubectl apply -k deploy/kubernetes-fleets-gpu
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../kubernetes-fleets]
patches: [{ path: gpu.patch.yaml }]
