# deploy/render wrote this from deploy/helm.
# What every process is told. Mesh__Models takes GGUF files and folders, or names to download into HF_HOME.
apiVersion: v1
kind: ConfigMap
metadata: { name: mesh }
data:
  HF_HOME: /models/hub
  Mesh__Governance__Enabled: "true"
  Mesh__Governance__LeaseTime: "00:00:15"
  Mesh__Governance__NodeUrls: router=http://router:8080;worker-1=http://worker-1:8080;worker-2=http://worker-2:8080;governance=http://governance:8080
  Mesh__Governance__Service__Probes: "40"
  Mesh__Models: /models
  Mesh__OwnWorkers: "true"
  Mesh__SelfPrompt__Enabled: "true"
---
# The workers share their models.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: models }
spec: { accessModes: [ReadWriteMany], resources: { requests: { storage: 64Gi } } }
