# State, actor state and workflow history of one developer machine. The path is relative to the sidecar's working directory, .mesh/dapr.
apiVersion: dapr.io/v1alpha1
kind: Component
metadata:
  name: statestore
spec:
  type: state.sqlite
  version: v1
  metadata:
    - name: connectionString
      value: "state.db"
    - name: busyTimeout
      value: "5s"
    # Without it, values whose time is over stay in the file for ever.
    - name: cleanupInterval
      value: "10m"
    - name: actorStateStore
      value: "true"
