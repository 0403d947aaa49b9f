# Prometheus's rules for a mesh whose services are scraped as the job `mesh` (docs/guides/monitoring.md). Every router reports the whole mesh's demand.
groups:
  - name: mesh
    rules:
      - alert: MeshDown
        expr: absent(mesh_router_running{job="mesh"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No router reports.
          description: Check the routers' pods, and the API key with which Prometheus reads /metrics.
      - alert: MeshRequestsWait
        expr: sum by (namespace) (mesh_router_waiting{job="mesh"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Requests have been queueing for 10 minutes.
          description: Add workers, or limit the busiest key. `mesh requests --running` shows who waits.
      - alert: MeshFirstTokensSlow
        expr: histogram_quantile(0.95, sum by (namespace, model, le) (rate(mesh_router_first_token_seconds_bucket{job="mesh"}[10m]))) > 30
        # Longer than the window, so that one start from zero is no alarm.
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "More than 5 % of the requests for {{ $labels.model }} wait over 30 s for their first token."
          description: "`mesh why` names the cause."
      - alert: MeshRequestsFail
        expr: |
          sum by (namespace) (rate(mesh_router_requests_total{job="mesh",outcome=~"failed|refused"}[5m]))
            / sum by (namespace) (rate(mesh_router_requests_total{job="mesh"}[5m])) > 0.05
          unless max by (namespace) (mesh_halted{job="mesh"}) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests fail or are refused."
          description: "`mesh requests` shows their errors."
      - alert: MeshModelFailed
        expr: max by (namespace) (mesh_router_experts{job="mesh",state="refused"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A model cannot be loaded.
          description: "`mesh experts` says which, and why."
      - alert: MeshFleetHasNoWorker
        expr: |
          max by (namespace, fleet) (mesh_demand_peak{job="mesh",fleet!=""}) > 0
          and max by (namespace, fleet) (mesh_fleet_replicas{job="mesh"}) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "There are requests, but the fleet {{ $labels.fleet }} has no replica."
          description: Check the scaler, the quota for GPUs, and the pods' /health.
      - alert: MeshQuorumLost
        expr: |
          max by (namespace) (mesh_lease_held{job="mesh"}) == 0
          and max by (namespace) (mesh_configuration_version{job="mesh"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The mesh has no quorum, so no vote counts.
          description: Check governance, the witnesses and the state store. Halts still work.
      - alert: MeshWitnessSilent
        expr: max by (namespace) (mesh_governance_witnesses{job="mesh",state="silent"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A witness does not sign the ledger.
          description: "Another failure may cost the quorum. `mesh status` and governance's log name the witness."
      - alert: MeshHalted
        expr: max by (namespace) (mesh_halted{job="mesh"}) > 0
        labels: { severity: critical }
        annotations:
          summary: A member has halted the mesh.
          description: "`mesh status` says who and why. Two other members end it with `mesh resume`."
