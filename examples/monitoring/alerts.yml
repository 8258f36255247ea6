groups:
  # panal_problem is the list that `panal doctor` prints. That command has each problem's cause and fix.
  - name: problems
    rules:
      - alert: VolumeAtRisk
        # This includes failing backups and snapshots, and replicas that are missing or behind.
        expr: panal_problem{check="volumes"}
        for: 15m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.object }} has the problem {{ $labels.kind }}. Run panal doctor."}

      - alert: VolumeStateUnknown
        expr: panal_volume_info{state="unknown"}
        for: 15m
        labels: {severity: critical}
        annotations: {summary: "The primary of cluster volume {{ $labels.volume }} does not report its state."}

      - alert: Problem
        # The excluded problems have rules of their own.
        expr: panal_problem{check!="volumes", kind!~"node-down|node-left|node-replaced|quorum|ca-expiry|update-paused"}
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.object }} has the problem {{ $labels.kind }}. Run panal doctor."}

  - name: nodes
    rules:
      - alert: NodeDown
        # The swarm has already waited for three heartbeats.
        expr: panal_node_info{state="down"}
        labels: {severity: critical}
        annotations: {summary: "Node {{ $labels.node }} is down."}

      - alert: NodeDiskAlmostFull
        expr: panal_node_disk_free_bytes / panal_node_disk_size_bytes < 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} has only {{ $value | humanizePercentage }} of its disk left."}

      - alert: NodeCertificateExpiring
        # With the default lifetime of 90 days, a node renews its certificate at least 18 days before it expires.
        expr: panal_node_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The certificate of node {{ $labels.node }} expires within a week."}

  - name: managers
    rules:
      - alert: MetricsUnavailable
        expr: up{job="panal"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "This manager serves no metrics. Check its daemon and the metrics-addr setting."}

      - alert: SwarmHasNoLeader
        expr: panal_swarm_has_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "This manager has lost contact with the quorum."}

      - alert: NoManagerToSpare
        expr: panal_swarm_manager_failure_tolerance == 0 and panal_swarm_managers > 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The swarm loses its quorum if one more manager fails."}

      - alert: SlowRaftCommits
        expr: histogram_quantile(0.99, rate(panal_raft_commit_duration_seconds_bucket[10m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Changes take more than a second to commit. Check the managers' disks and network."}

      - alert: SwarmCAExpiring
        expr: panal_swarm_ca_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations: {summary: "The swarm's root CA expires within 30 days."}

  - name: services
    rules:
      - alert: ServiceDegraded
        expr: panal_service_running_tasks{mode=~"replicated|global"} < panal_service_desired_tasks
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "Service {{ $labels.service }} runs fewer tasks than it should."}

      - alert: TasksFailing
        expr: increase(panal_service_task_failures_total[15m]) >= 3
        labels: {severity: warning}
        annotations: {summary: "Tasks of {{ $labels.service }} keep failing: {{ $labels.reason }}."}

      - alert: UpdatePaused
        expr: panal_service_update_state{state=~"paused|rollback_paused"}
        labels: {severity: warning}
        annotations: {summary: "The update of {{ $labels.service }} is paused."}

      - alert: NightlyJobOverdue
        # Match the names of your jobs, and allow a little more than their interval.
        expr: time() - panal_service_last_job_success_timestamp_seconds{service=~".*backup.*"} > 26 * 3600
        labels: {severity: warning}
        annotations: {summary: "Job {{ $labels.service }} has not succeeded for more than a day."}
