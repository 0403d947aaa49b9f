{{- $dapr := dict "root" . "id" "governance" -}}
# Governance, and the agent that looks for improvements. Without a genesis from `mesh init`, the mesh answers ungoverned.
apiVersion: v1
kind: Service
metadata: { name: governance }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: governance }, ports: [{ name: http, port: 8080 }] }
---
{{ include "mesh.claim" (list . "governance-data" "1Gi") }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: governance }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: governance } }
  template:
    metadata:
      labels: { app: governance, app.kubernetes.io/part-of: mesh }
      annotations:
        {{- include "dapr.annotations" $dapr | nindent 8 }}
    spec:
      {{- include "mesh.pod" . | nindent 6 }}
      {{- if .Values.fleets }}
      {{- include "mesh.witnessSpread" . | nindent 6 }}
      {{- end }}
      containers:
        - name: governance
          image: {{ include "mesh.image" (list . "mesh-governance") }}
          envFrom: [{ configMapRef: { name: mesh } }, { secretRef: { name: mesh-notify, optional: true } }]
          env:
            {{- include "dapr.env" $dapr | nindent 12 }}
            - { name: Mesh__Instance, value: governance }
            - { name: Mesh__Governance__Service__ApiKeyFile, value: /keys/governance }
            {{- if .Values.genesis }}
            {{- include "mesh.witnessEnv" . | nindent 12 }}
            {{- end }}
          ports: [{ name: http, containerPort: 8080 }]
          {{ include "mesh.restricted" . }}
          {{- if .Values.fleets }}
          resources: { requests: { cpu: 100m, memory: 256Mi } }
          {{- end }}
          {{- include "mesh.probes" (list 120 false) | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: keys, mountPath: /keys, readOnly: true }
            {{- if .Values.genesis }}
            {{- include "mesh.witnessMounts" . | nindent 12 }}
            {{- end }}
        {{- include "dapr.sidecar" $dapr }}
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: governance-data } }
        - { name: tmp, emptyDir: {} }
        - { name: keys, secret: { secretName: mesh-keys } }
        {{- if .Values.genesis }}
        - { name: node-keys, secret: { secretName: node-keys, defaultMode: 0440 } }
        - { name: genesis, projected: { defaultMode: 0440, sources: [{ configMap: { name: genesis } }, { secret: { name: log-key } }] } }
        {{- end }}
        {{- include "dapr.volume" $dapr }}
---
{{- $dapr = dict "root" . "id" "selfprompt" }}
apiVersion: v1
kind: Service
metadata: { name: selfprompt }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: selfprompt }, ports: [{ name: http, port: 8080 }] }
---
{{ include "mesh.claim" (list . "selfprompt-data" "1Gi") }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: selfprompt }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: selfprompt } }
  template:
    metadata:
      labels: { app: selfprompt, app.kubernetes.io/part-of: mesh }
      annotations:
        {{- include "dapr.annotations" $dapr | nindent 8 }}
    spec:
      {{- include "mesh.pod" . | nindent 6 }}
      containers:
        - name: selfprompt
          image: {{ include "mesh.image" (list . "mesh-selfprompt") }}
          envFrom: [{ configMapRef: { name: mesh } }]
          env:
            {{- include "dapr.env" $dapr | nindent 12 }}
            - { name: Mesh__Instance, value: selfprompt }
            - { name: Mesh__SelfPrompt__Router, value: "{{ include "mesh.routerUrl" . }}" }
            - { name: Mesh__SelfPrompt__ApiKeyFile, value: /keys/selfprompt }
            {{- if .Values.genesis }}
            - { name: Mesh__SelfPrompt__KeyFile, value: /member/agent.key }
            {{- end }}
          ports: [{ name: http, containerPort: 8080 }]
          {{ include "mesh.restricted" . }}
          {{- include "mesh.probes" (list 120 false) | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: keys, mountPath: /keys, readOnly: true }
            {{- if .Values.genesis }}
            - { name: member, mountPath: /member, readOnly: true }
            {{- end }}
        {{- include "dapr.sidecar" $dapr }}
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: selfprompt-data } }
        - { name: tmp, emptyDir: {} }
        - { name: keys, secret: { secretName: mesh-keys } }
        {{- if .Values.genesis }}
        - { name: member, secret: { secretName: agent-key, defaultMode: 0440 } }
        {{- end }}
        {{- include "dapr.volume" $dapr }}
