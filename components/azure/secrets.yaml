# This set is for the sidecars that governance and agent bring to Container Apps, which have the app's secrets in their environment.
# The platform's own Dapr reads no such files: deploy/azure/stores.bicep declares its components.
apiVersion: dapr.io/v1alpha1
kind: Component
metadata:
  name: environment
spec:
  type: secretstores.local.env
  version: v1
  metadata: []
