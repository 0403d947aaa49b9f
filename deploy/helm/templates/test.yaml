{{- if .Values.fleets }}
# `helm test`: a model answers, which may wake a fleet, and the whole ledger verifies against the genesis.
apiVersion: v1
kind: Pod
metadata: { name: mesh-test, annotations: { helm.sh/hook: test, helm.sh/hook-delete-policy: before-hook-creation } }
spec:
  restartPolicy: Never
  {{- include "mesh.pod" . | nindent 2 }}
  containers:
    - name: test
      image: {{ include "mesh.image" (list . "mesh-tool") }}
      command:
        - sh
        - -ec
        - |
          mesh() { dotnet /app/mesh.dll "$@"; }
          mesh chat mesh --think=false --max-tokens 8 'Say hello.'
          mesh ledger verify --genesis /genesis/genesis.json
          mesh status
      env:
        - { name: MESH_URL, value: "http://mesh" }
        - { name: MESH_API_KEY, valueFrom: { secretKeyRef: { name: mesh-keys, key: scaler } } }
        - { name: Mesh__Data, value: /tmp/data }
      {{ include "mesh.restricted" . }}
      volumeMounts:
        - { name: tmp, mountPath: /tmp }
        - { name: genesis, mountPath: /genesis, readOnly: true }
  volumes:
    - { name: tmp, emptyDir: {} }
    - { name: genesis, configMap: { name: genesis } }
{{- end }}
