# Three witnesses, a fleet of routers and a fleet of workers (docs/fleets.md): kubectl apply -k deploy/kubernetes-fleets
# Names and claims are those of ../kubernetes, so that such a deployment keeps its ledger. keda.yaml is applied by itself, because it needs KEDA.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../kubernetes, gpu.yaml, postgres.yaml, network.yaml, budgets.yaml]
patches: [{ path: witnesses.patch.yaml }, { path: routers.patch.yaml }]
