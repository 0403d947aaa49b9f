# For `promtool test rules`. Each case lists all alerts that fire at that time.
rule_files: [../../deploy/helm/monitoring/alerts.yaml]
tests:
  - name: without a router
    interval: 1m
    promql_expr_test:
      - { expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 1m, exp_samples: [] }
      - { expr: *firing, eval_time: 3m, exp_samples: [{ labels: '{alertname="MeshDown"}', value: 1 }] }

  - name: a start from zero, and an update of the witnesses, are no alarm
    interval: 1m
    input_series:
      - &router { series: 'mesh_router_running{job="mesh"}', values: 1x40 }
      - &governed { series: 'mesh_configuration_version{job="mesh"}', values: 1x40 }
      - { series: 'mesh_demand_peak{job="mesh",fleet="gpu"}', values: 1x40 }
      - { series: 'mesh_fleet_replicas{job="mesh",fleet="gpu"}', values: 0x3 1x36 }
      - { series: 'mesh_router_first_token_seconds_bucket{job="mesh",model="a",le="30"}', values: 0x40 }
      - { series: 'mesh_router_first_token_seconds_bucket{job="mesh",model="a",le="300"}', values: 0x3 1x36 }
      - { series: 'mesh_router_first_token_seconds_bucket{job="mesh",model="a",le="+Inf"}', values: 0x3 1x36 }
      - { series: 'mesh_lease_held{job="mesh"}', values: 1 0 1x38 }
      - { series: 'mesh_governance_witnesses{job="mesh",state="silent"}', values: 0 1 1 1 0x36 }
    promql_expr_test:
      - { expr: 'max_over_time(ALERTS{alertstate="firing"}[40m])', eval_time: 40m, exp_samples: [] }

  - name: an overloaded mesh
    interval: 1m
    input_series:
      - *router
      - { series: 'mesh_router_waiting{job="mesh"}', values: 3x40 }
      - { series: 'mesh_router_first_token_seconds_bucket{job="mesh",model="a",le="30"}', values: 0+8x40 }
      - { series: 'mesh_router_first_token_seconds_bucket{job="mesh",model="a",le="60"}', values: 0+10x40 }
      - { series: 'mesh_router_first_token_seconds_bucket{job="mesh",model="a",le="+Inf"}', values: 0+10x40 }
      - &finished { series: 'mesh_router_requests_total{job="mesh",outcome="finished"}', values: 0+9x40 }
      - &refused { series: 'mesh_router_requests_total{job="mesh",outcome="refused"}', values: 0+1x40 }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="MeshRequestsWait"}', value: 1 }
          - { labels: '{alertname="MeshFirstTokensSlow"}', value: 1 }
          - { labels: '{alertname="MeshRequestsFail"}', value: 1 }

  - name: a halt is one alarm, although requests are refused
    interval: 1m
    input_series: [*router, *finished, *refused, { series: 'mesh_halted{job="mesh"}', values: 1x40 }]
    promql_expr_test:
      - { expr: *firing, eval_time: 20m, exp_samples: [{ labels: '{alertname="MeshHalted"}', value: 1 }] }

  - name: broken parts
    interval: 1m
    input_series:
      - *router
      - *governed
      - { series: 'mesh_router_experts{job="mesh",state="refused"}', values: 1x40 }
      - { series: 'mesh_demand_peak{job="mesh",fleet="gpu"}', values: 1x40 }
      - { series: 'mesh_fleet_replicas{job="mesh",fleet="gpu"}', values: 0x40 }
      - &leaseless { series: 'mesh_lease_held{job="mesh"}', values: 0x40 }
      - { series: 'mesh_governance_witnesses{job="mesh",state="silent"}', values: 2x40 }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="MeshModelFailed"}', value: 1 }
          - { labels: '{alertname="MeshFleetHasNoWorker"}', value: 1 }
          - { labels: '{alertname="MeshQuorumLost"}', value: 1 }
          - { labels: '{alertname="MeshWitnessSilent"}', value: 1 }

  - name: a mesh without a genesis has no quorum to lose
    interval: 1m
    input_series: [*router, *leaseless, { series: 'mesh_configuration_version{job="mesh"}', values: 0x40 }]
    promql_expr_test:
      - { expr: *firing, eval_time: 20m, exp_samples: [] }
