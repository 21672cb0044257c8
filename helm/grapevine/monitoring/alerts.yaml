# Alerting rules for Prometheus. "grapevine" in `up` is the job name of your scrape configuration.
# The labels namespace and service distinguish the releases in a Kubernetes cluster. They may be absent in other environments.
groups:
  - name: grapevine
    rules:
      - alert: GrapevinePeerDown
        expr: up{job="grapevine"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: Its jobs wait until it is started again, or until another requester on the same database takes them over.
      - alert: GrapevineNoRequester
        # Only requesters export grapevine_workers. A pod that does not exist has no `up` series, hence the absent().
        expr: count by (namespace, service) (up{job="grapevine"}) unless on (namespace, service) grapevine_workers or absent(up{job="grapevine"})
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: No requester is up
          description: No jobs are accepted or started. Check the requester's pod or process. Its log shows whether it is waiting for its database.
      # Remove this rule if the network has a single machine.
      - alert: GrapevinePeerAlone
        expr: sum by (instance) (grapevine_connections) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not connected to any other peer"
          description: It accepts jobs, but only its own worker can run them. Its log shows whether the cause is an address or the network key.
      - alert: GrapevineStoreFails
        expr: increase(grapevine_store_writes_failed_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write to its store"
          description: It refuses new jobs with 503, or only jobs with files if its bucket is the cause. /actuator/health/store says what to check.
      - alert: GrapevineRequestsRefused
        expr: sum by (instance, reason) (increase(grapevine_requests_refused_total{reason!="not_accepting"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused jobs: {{ $labels.reason }}"
          description: Its clients get 429 or 503, with the limit that was reached. Add workers or disk space, or raise that limit. The reason over_quota is expected while a client runs a large map.
      - alert: GrapevineBucketFails
        expr: grapevine_bucket_failing > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot use its bucket"
          description: Jobs with files wait, and uploads get 503. /actuator/health/store names the bucket, and the log has the cause.
      - alert: GrapevineNoWorkers
        expr: sum by (instance, type) (rate(grapevine_jobs_finished_total{outcome="refused"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "No worker accepts {{ $labels.type }} jobs of {{ $labels.instance }}"
          description: See the failure and the refusals of an affected job for the reason. /api/v1/workers lists the workers that this peer knows.
      - alert: GrapevineJobsWithoutWorker
        # The Helm chart replaces the empty pattern with the types whose pool scales from zero.
        expr: max by (namespace, service, type) (grapevine_jobs_waiting{type!~""} unless grapevine_queue_paused == 1) > 0 unless on (namespace, service, type) grapevine_workers > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.type }} jobs are waiting, but no worker offers that type"
          description: Start a worker for it, or cancel the jobs if the name is misspelt. /api/v1/workers lists the known workers.
      - alert: GrapevineCallbacksFail
        expr: >-
          sum by (namespace, service) (increase(grapevine_callback_attempts_total{state!="delivered"}[15m])) > 0
          and sum by (namespace, service) (grapevine_callbacks_pending or increase(grapevine_callback_attempts_total{state="given_up"}[3m])) > 0
          unless sum by (namespace, service) (increase(grapevine_callback_attempts_total{state="delivered"}[2m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: All webhook deliveries are failing
          description: The requester's log names a job, its receiver and the error. Check the receiver, the network policy and grapevine.callbacks.allowed-networks.
      - alert: GrapevineJobsWait
        expr: max by (namespace, service, type) (grapevine_jobs_waiting_oldest_seconds unless grapevine_queue_paused == 1) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A {{ $labels.type }} job has waited for {{ $value | humanizeDuration }}"
          description: No worker offers this type, its queue is rate-limited, or jobs arrive faster than workers finish them. A job's waitsFor field shows the reason. Add workers, or raise grapevine.jobs.max-active if workers are idle.
      - alert: GrapevineAttemptsFail
        # The short window detects failures of a high-volume type quickly. The long window spans the retry backoff of a low-volume
        # type.
        expr: >-
          sum by (namespace, service, type) (increase(grapevine_attempts_total{end=~"work_failed|dial_failed|timed_out|invalid_result|connection_lost|heartbeats_missed"}[10m]))
          > 2 + sum by (namespace, service, type) (increase(grapevine_attempts_total{end="succeeded"}[10m]))
          or sum by (namespace, service, type) (increase(grapevine_attempts_total{end=~"work_failed|dial_failed|timed_out|invalid_result|connection_lost|heartbeats_missed"}[1h]))
          > 2 + sum by (namespace, service, type) (increase(grapevine_attempts_total{end="succeeded"}[1h]))
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Most attempts of {{ $labels.type }} jobs fail"
          description: See the attempts of an affected job for the error. Pause the queue while you fix the cause, so that its jobs keep their remaining attempts.
      - alert: GrapevineMachineCannotWork
        expr: max by (namespace, service, machine) (grapevine_machines{state=~"blocked|failing"}) > 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.machine }} cannot run some of its work types"
          description: It reports a fault, or keeps failing jobs that succeed on other machines. /api/v1/workers has the reason.
      - alert: GrapevineDeadJobs
        # A new type's first job can fail before its counter is first scraped, which increase() does not see.
        expr: >-
          sum by (instance, type) (increase(grapevine_jobs_finished_total{kind!="child",outcome=~"failed|expired|refused"}[15m])) > 0
          or sum by (instance, type) (grapevine_jobs_finished_total{kind!="child",outcome=~"failed|expired|refused"}
          unless last_over_time(grapevine_jobs_finished_total[1h] offset 15m)) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.type }} jobs of {{ $labels.instance }} have failed, expired or were refused"
          description: GET /api/v1/jobs?status=FAILED,EXPIRED,REFUSED&retried=false lists them, except for children, and POST /api/v1/jobs/retry retries them.
      - alert: GrapevineDeadJobsDeletedEarly
        expr: increase(grapevine_jobs_dead_deleted_early_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is deleting dead jobs before their retention period ends"
          description: The store has too many dead jobs, and a deleted job cannot be retried. Pause the queue that fails and fix the cause, or raise grapevine.storage.max-kept and max-kept-size.
      - alert: GrapevineResultsNearLimit
        expr: max by (store) (grapevine_files_results_bytes / grapevine_files_results_limit_bytes) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The results and dead jobs in the store {{ $labels.store }} are about to lose files"
          description: Above the limit, the oldest files that are no longer protected are deleted. Fetch and release or delete finished jobs, free some space, or raise grapevine.storage.max-results-size.
      - alert: GrapevineProtectedResultsNearLimit
        expr: max by (store) (grapevine_results_protected_ratio) > 0.7
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Protected jobs fill {{ $value | humanizePercentage }} of their limit in the store {{ $labels.store }}"
          description: At the limit, the client that stores most gets 429 for new jobs. Release the jobs whose results have been fetched, shorten grapevine.storage.kept-at-least, or raise max-results-size.
      - alert: GrapevineSchedulesStuck
        expr: max by (store) (grapevine_schedules_stuck) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} schedules keep skipping their runs"
          description: GET /api/v1/schedules shows the lastSkipReason of each. Usually the previous job waits for a worker, or the schedule's key was revoked.
      - alert: GrapevineWorkersLost
        expr: sum by (instance) (increase(grapevine_failovers_total{after=~"connection_lost|heartbeats_missed"}[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost the workers of {{ $value }} running jobs"
          description: Other workers took over. The log of this peer names the machines that were lost.
