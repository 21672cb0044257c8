# Run with: promtool test rules src/test/system/alerts/tests.yaml
rule_files: [../../../../helm/grapevine/monitoring/alerts.yaml]
tests:
  - name: GrapevinePeerDown fires when a peer does not answer
    interval: 1m
    input_series:
      - {series: 'up{job="grapevine"}', values: '0x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevinePeerDown",alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}
  - name: GrapevinePeerDown is silent when a peer restarts
    interval: 1m
    input_series:
      - {series: 'up{job="grapevine"}', values: '1 1 1 1 0 0 0 1'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevinePeerDown",alertstate="firing"})', eval_time: 6m, exp_samples: []}
  - name: GrapevineNoRequester fires when only workers are left
    interval: 1m
    input_series:
      - {series: 'up{job="grapevine"}', values: '1x20'}
      - {series: 'grapevine_workers{type="echo"}', values: '2 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineNoRequester",alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}
  - name: GrapevineNoRequester fires when no pod is left
    interval: 1m
    input_series:
      - {series: 'up{job="grapevine"}', values: '1 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineNoRequester",alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}
  - name: GrapevineNoRequester is silent when a requester has no workers
    interval: 1m
    input_series:
      - {series: 'up{job="grapevine"}', values: '1x20'}
      - {series: 'grapevine_workers{type="echo"}', values: '0x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineNoRequester",alertstate="firing"})', eval_time: 6m, exp_samples: []}
  - name: GrapevinePeerAlone fires when a peer has no connection
    interval: 1m
    input_series:
      - {series: 'grapevine_connections', values: '0x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevinePeerAlone",alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}
  - name: GrapevinePeerAlone is silent when a peer is connected
    interval: 1m
    input_series:
      - {series: 'grapevine_connections', values: '1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevinePeerAlone",alertstate="firing"})', eval_time: 6m, exp_samples: []}
  - name: GrapevineStoreFails fires when writes fail
    interval: 1m
    input_series:
      - {series: 'grapevine_store_writes_failed_total', values: '0+1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineStoreFails",alertstate="firing"})', eval_time: 2m, exp_samples: [{value: 1}]}
  - name: GrapevineStoreFails is silent when writes failed long ago
    interval: 1m
    input_series:
      - {series: 'grapevine_store_writes_failed_total', values: '0 3x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineStoreFails",alertstate="firing"})', eval_time: 9m, exp_samples: []}
  - name: GrapevineRequestsRefused fires after a burst of refusals
    interval: 1m
    input_series:
      - {series: 'grapevine_requests_refused_total{reason="queue_full"}', values: '0 500x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineRequestsRefused",alertstate="firing"})', eval_time: 12m, exp_samples: [{value: 1}]}
  - name: GrapevineRequestsRefused is silent when a peer drains
    interval: 1m
    input_series:
      - {series: 'grapevine_requests_refused_total{reason="not_accepting"}', values: '0 500x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineRequestsRefused",alertstate="firing"})', eval_time: 4m, exp_samples: []}
  - name: GrapevineBucketFails fires when an outage lasts
    interval: 1m
    input_series:
      - {series: 'grapevine_bucket_failing', values: '0 1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineBucketFails",alertstate="firing"})', eval_time: 2m, exp_samples: [{value: 1}]}
  - name: GrapevineBucketFails is silent when the bucket restarts
    interval: 1m
    input_series:
      - {series: 'grapevine_bucket_failing', values: '0 0 1 0'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineBucketFails",alertstate="firing"})', eval_time: 2m, exp_samples: []}
  - name: GrapevineNoWorkers fires when jobs are refused
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_finished_total{kind="single",outcome="refused"}', values: '0+1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineNoWorkers",alertstate="firing"})', eval_time: 7m, exp_samples: [{value: 1}]}
  - name: GrapevineNoWorkers is silent when jobs succeed
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_finished_total{kind="single",outcome="succeeded"}', values: '0+1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineNoWorkers",alertstate="firing"})', eval_time: 7m, exp_samples: []}
  - name: GrapevineJobsWithoutWorker fires when the workers are gone
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_waiting{type="echo"}', values: '1+9x20'}
      - {series: 'grapevine_workers{type="echo"}', values: '2 0x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineJobsWithoutWorker",alertstate="firing"})', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: GrapevineJobsWithoutWorker is silent when the workers are busy
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_waiting{type="echo"}', values: '1+9x20'}
      - {series: 'grapevine_workers{type="echo"}', values: '2x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineJobsWithoutWorker",alertstate="firing"})', eval_time: 5m, exp_samples: []}
  - name: GrapevineCallbacksFail fires when deliveries stop
    interval: 1m
    input_series:
      - {series: 'grapevine_callbacks_pending', values: '0+9x20'}
      - {series: 'grapevine_callback_attempts_total{state="pending"}', values: '0+9x20'}
      - {series: 'grapevine_callback_attempts_total{state="delivered"}', values: '0 9x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineCallbacksFail",alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}
  - name: GrapevineCallbacksFail is silent when some are delivered
    interval: 1m
    input_series:
      - {series: 'grapevine_callbacks_pending', values: '1x20'}
      - {series: 'grapevine_callback_attempts_total{state="pending"}', values: '0+1x20'}
      - {series: 'grapevine_callback_attempts_total{state="delivered"}', values: '0+9x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineCallbacksFail",alertstate="firing"})', eval_time: 6m, exp_samples: []}
  - name: GrapevineCallbacksFail is silent when a retry has succeeded
    interval: 1m
    input_series:
      - {series: 'grapevine_callbacks_pending', values: '0 1 0x20'}
      - {series: 'grapevine_callback_attempts_total{state="pending"}', values: '0 1x20'}
      - {series: 'grapevine_callback_attempts_total{state="delivered"}', values: '0 0 1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineCallbacksFail",alertstate="firing"})', eval_time: 9m, exp_samples: []}
  - name: GrapevineDeadJobs fires when a job fails
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_finished_total{kind="single",outcome="failed"}', values: '0 1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineDeadJobs",alertstate="firing"})', eval_time: 2m, exp_samples: [{value: 1}]}
  - name: GrapevineDeadJobs fires for a while when the first job of a type has failed before the first scrape
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_finished_total{kind="single",outcome="failed"}', values: '_x5 1x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineDeadJobs",alertstate="firing"})', eval_time: 7m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="GrapevineDeadJobs",alertstate="firing"})', eval_time: 25m, exp_samples: []}
  - name: GrapevineDeadJobs is silent when a job is cancelled
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_finished_total{kind="single",outcome="cancelled"}', values: '0 1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineDeadJobs",alertstate="firing"})', eval_time: 2m, exp_samples: []}
  - name: GrapevineSchedulesStuck fires when a schedule stays stuck
    interval: 1m
    input_series:
      - {series: 'grapevine_schedules_stuck', values: '1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineSchedulesStuck",alertstate="firing"})', eval_time: 16m, exp_samples: [{value: 1}]}
  - name: GrapevineSchedulesStuck is silent when a schedule recovers
    interval: 1m
    input_series:
      - {series: 'grapevine_schedules_stuck', values: '1x9 0x9'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineSchedulesStuck",alertstate="firing"})', eval_time: 16m, exp_samples: []}
  - name: GrapevineWorkersLost fires when many workers are lost
    interval: 1m
    input_series:
      - {series: 'grapevine_failovers_total{after="connection_lost"}', values: '0+1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineWorkersLost",alertstate="firing"})', eval_time: 9m, exp_samples: [{value: 1}]}
  - name: GrapevineWorkersLost is silent when one worker is lost
    interval: 1m
    input_series:
      - {series: 'grapevine_failovers_total{after="connection_lost"}', values: '0 1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineWorkersLost",alertstate="firing"})', eval_time: 9m, exp_samples: []}
  - name: GrapevineDeadJobsDeletedEarly fires when a dead job is deleted early
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_dead_deleted_early_total', values: '0 1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineDeadJobsDeletedEarly",alertstate="firing"})', eval_time: 9m, exp_samples: [{value: 1}]}
  - name: GrapevineDeadJobsDeletedEarly is silent when that was long ago
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_dead_deleted_early_total', values: '5x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineDeadJobsDeletedEarly",alertstate="firing"})', eval_time: 9m, exp_samples: []}
  - name: GrapevineJobsWait fires when the oldest job grows old
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_waiting_oldest_seconds{type="echo"}', values: '0+60x30'}
      - {series: 'grapevine_queue_paused{type="echo"}', values: '0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineJobsWait",alertstate="firing"})', eval_time: 22m, exp_samples: [{value: 1}]}
  - name: GrapevineJobsWait is silent when a queue is busy and healthy
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_waiting_oldest_seconds{type="echo"}', values: '2x30'}
      - {series: 'grapevine_jobs_waiting{type="echo"}', values: '3x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineJobsWait",alertstate="firing"})', eval_time: 22m, exp_samples: []}
  - name: GrapevineJobsWait is silent when the queue is paused
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_waiting_oldest_seconds{type="echo"}', values: '0+60x30'}
      - {series: 'grapevine_queue_paused{type="echo"}', values: '1x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineJobsWait",alertstate="firing"})', eval_time: 22m, exp_samples: []}
  - name: GrapevineJobsWithoutWorker is silent when the queue is paused
    interval: 1m
    input_series:
      - {series: 'grapevine_jobs_waiting{type="echo"}', values: '3x30'}
      - {series: 'grapevine_queue_paused{type="echo"}', values: '1x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineJobsWithoutWorker",alertstate="firing"})', eval_time: 22m, exp_samples: []}
  - name: GrapevineAttemptsFail fires while the failed jobs wait for their retry
    interval: 1m
    input_series:
      - {series: 'grapevine_attempts_total{type="echo",end="work_failed"}', values: '0 10x60'}
      - {series: 'grapevine_attempts_total{type="echo",end="succeeded"}', values: '0x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineAttemptsFail",alertstate="firing"})', eval_time: 50m, exp_samples: [{value: 1}]}
  - name: GrapevineAttemptsFail fires soon after a busy type breaks
    interval: 1m
    input_series:
      - {series: 'grapevine_attempts_total{type="echo",end="work_failed"}', values: '0x60 0+100x20'}
      - {series: 'grapevine_attempts_total{type="echo",end="succeeded"}', values: '0+100x60 6000x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineAttemptsFail",alertstate="firing"})', eval_time: 72m, exp_samples: [{value: 1}]}
  - name: GrapevineAttemptsFail is silent when most attempts succeed
    interval: 1m
    input_series:
      - {series: 'grapevine_attempts_total{type="echo",end="work_failed"}', values: '0+5x60'}
      - {series: 'grapevine_attempts_total{type="echo",end="succeeded"}', values: '0+100x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineAttemptsFail",alertstate="firing"})', eval_time: 50m, exp_samples: []}
  - name: GrapevineMachineCannotWork fires when a machine keeps failing
    interval: 1m
    input_series:
      - {series: 'grapevine_machines{machine="a",state="failing"}', values: '1x9'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineMachineCannotWork",alertstate="firing"})', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: GrapevineMachineCannotWork is silent when a machine is ready
    interval: 1m
    input_series:
      - {series: 'grapevine_machines{machine="a",state="ready"}', values: '1x9'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineMachineCannotWork",alertstate="firing"})', eval_time: 5m, exp_samples: []}
  - name: GrapevineResultsNearLimit fires when results stay above four fifths of their limit
    interval: 1m
    input_series:
      - {series: 'grapevine_files_results_bytes{store="a"}', values: '81x20'}
      - {series: 'grapevine_files_results_limit_bytes{store="a"}', values: '100x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineResultsNearLimit",alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}
  - name: GrapevineProtectedResultsNearLimit fires well before jobs are refused
    interval: 1m
    input_series:
      - {series: 'grapevine_results_protected_ratio{store="a"}', values: '0.71x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineProtectedResultsNearLimit",alertstate="firing"})', eval_time: 2m, exp_samples: [{value: 1}]}
  - name: GrapevineProtectedResultsNearLimit is silent when some are released
    interval: 1m
    input_series:
      - {series: 'grapevine_results_protected_ratio{store="a"}', values: '0.9x3 0.7x16'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineProtectedResultsNearLimit",alertstate="firing"})', eval_time: 6m, exp_samples: []}
  - name: GrapevineResultsNearLimit is silent when some are released
    interval: 1m
    input_series:
      - {series: 'grapevine_files_results_bytes{store="a"}', values: '95x3 80x16'}
      - {series: 'grapevine_files_results_limit_bytes{store="a"}', values: '100x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="GrapevineResultsNearLimit",alertstate="firing"})', eval_time: 6m, exp_samples: []}
