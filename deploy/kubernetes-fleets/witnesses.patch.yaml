apiVersion: v1
kind: ConfigMap
metadata: { name: mesh }
data:
  Mesh__Governance__NodeUrls: governance=http://governance:8080;worker-1=http://worker-1:8080;worker-2=http://worker-2:8080;routers=http://routers:8080
---
# Both workers are witnesses and gateways. They list, download and inspect models, and load none.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: worker }
spec:
  # An update stops one at a time. The fleet must have dialled the new one before the other stops.
  minReadySeconds: 15
  template:
    spec:
      containers:
        - name: worker
          # The service `gateway` leads to the first worker, so no other may give that public name to joining machines.
          command: [sh, -c, '[ "$Mesh__Instance" = worker-1 ] || unset Mesh__Gateway__Host; exec dotnet /app/Expert.Worker.dll']
          env:
            - { name: Mesh__Gateway__Address, value: 0.0.0.0 }
            - { name: Mesh__Worker__OnlyFleets, value: "true" }
            - { name: Mesh__Apps__router, value: "http://routers:8080" }
          resources: { requests: { cpu: 100m, memory: 256Mi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: selfprompt }
spec:
  template:
    spec:
      containers:
        - name: selfprompt
          env:
            - { name: Mesh__SelfPrompt__Router, value: "http://routers:8080" }
