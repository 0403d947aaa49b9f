{{- /* The sidecar outlives the 8 s in which answers move or finish. */ -}}
{{- $dapr := dict "root" . "id" "expert-worker" "more" (dict "block-shutdown-duration" "10s") -}}
# The pods worker-1 and worker-2. They are one StatefulSet because Dapr's operator keeps one service for an app id, and that can have one owner.
# Each has a folder of its own, with the key that names it in the governed mesh. A third one needs a replica, a service, and its address in settings.yaml.
{{- range list "worker-1" "worker-2" }}
apiVersion: v1
kind: Service
metadata: { name: {{ . }} }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: {{ . }} }
  ports: [{ name: http, port: 8080 }, { name: stream, port: 8081 }]
---
{{- end }}
apiVersion: v1
kind: Service
metadata: { name: worker }
spec: { clusterIP: None, selector: { app: worker } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: worker }
spec:
  serviceName: worker
  replicas: 2
  ordinals: { start: 1 }
  podManagementPolicy: Parallel
  {{- if .Values.fleets }}
  # An update stops one at a time. The fleets must have dialled the new one before the other stops.
  minReadySeconds: 15
  {{- end }}
  selector: { matchLabels: { app: worker } }
  # For the stages of split models, the prompt cache and CUDA's compiled kernels. docs/reference/older-releases.md says how to enlarge claims.
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: {{ include "mesh.claimSpec" (list . .Values.store.workerSize) }}
  template:
    metadata:
      labels: { app: worker, app.kubernetes.io/part-of: mesh }
      annotations:
        {{- include "dapr.annotations" $dapr | nindent 8 }}
    spec:
      # Answers get 8 s to move or finish, and the program gives up after 30 s.
      terminationGracePeriodSeconds: 40
      {{- include "mesh.pod" . | nindent 6 }}
      {{- if .Values.fleets }}
      {{- include "mesh.witnessSpread" . | nindent 6 }}
      {{- end }}
      containers:
        - name: worker
          image: {{ include "mesh.image" (list . "mesh-worker") }}
          {{- if .Values.fleets }}
          # The service `gateway` leads to the first worker, so no other may give that public name to joining machines.
          command: [sh, -c, '[ "$Mesh__Instance" = worker-1 ] || unset Mesh__Gateway__Host; exec dotnet /app/Expert.Worker.dll']
          resources: { requests: { cpu: 100m, memory: 256Mi } }
          {{- else }}
          # The service `gateway` leads to the first worker, so no other may be a gateway.
          command: [sh, -c, '[ "$Mesh__Instance" = worker-1 ] || unset Mesh__Gateway__Address; exec dotnet /app/Expert.Worker.dll']
          {{- end }}
          envFrom: [{ configMapRef: { name: mesh } }, { configMapRef: { name: gateway, optional: true } }]
          env:
            {{- include "dapr.env" $dapr | nindent 12 }}
            - { name: Mesh__Instance, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: Mesh__StreamHost, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: Mesh__Apps__governance, value: "http://governance:8080" }
            - { name: Mesh__Apps__router, value: "{{ include "mesh.routerUrl" . }}" }
            {{- if .Values.fleets }}
            # Both are witnesses and gateways. They list, download and inspect models, and load none.
            - { name: Mesh__Gateway__Address, value: 0.0.0.0 }
            - { name: Mesh__Worker__OnlyFleets, value: "true" }
            {{- end }}
            {{- if .Values.genesis }}
            {{- include "mesh.witnessEnv" . | nindent 12 }}
            {{- end }}
            {{- if .Values.hubSecret }}
            {{- include "mesh.hubToken" . | nindent 12 }}
            {{- end }}
          ports: [{ name: http, containerPort: 8080 }, { name: stream, containerPort: 8081 }, { name: gateway, containerPort: 8443 }]
          {{ include "mesh.restricted" . }}
          {{- include "mesh.probes" (list 120 false) | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.sharedModels.enabled }}
            - { name: models, mountPath: /models }
            {{- end }}
            {{- if .Values.genesis }}
            {{- include "mesh.witnessMounts" . | nindent 12 }}
            {{- end }}
        {{- include "dapr.sidecar" $dapr }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- if .Values.sharedModels.enabled }}
        {{- include "mesh.modelsVolume" . | nindent 8 }}
        {{- end }}
        {{- if .Values.genesis }}
        - { name: node-keys, secret: { secretName: node-keys, defaultMode: 0440 } }
        - { name: genesis, configMap: { name: genesis } }
        {{- end }}
        {{- include "dapr.volume" $dapr }}
