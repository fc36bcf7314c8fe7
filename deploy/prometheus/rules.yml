# Alerts on what jettyfleet tells Prometheus; rules_test.yml tries them (promtool test rules).
groups:
  - name: jettyfleet
    rules:
      - alert: JettyClusterNotHealthy
        # What an operation keeps out of service as planned is no trouble.
        expr: jettyfleet_cluster_unplanned_trouble == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} is not healthy; run 'jettyfleet status {{ $labels.cluster }}'"
      - alert: JettyClusterWithoutReserve
        expr: jettyfleet_cluster_nodes{state="serving"} == 1 unless on (cluster) sum by (cluster) (jettyfleet_node_held_out) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "only one node of {{ $labels.cluster }} is serving"
      - alert: JettyfleetLeaseOverdue
        expr: jettyfleet_leases_overdue > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "a lease on {{ $labels.cluster }} has expired, but its change has not been undone; run 'jettyfleet restore {{ $labels.cluster }}'"
      - alert: JettyfleetAgentAway
        expr: jettyfleet_agent_connected == 0 unless on (cluster, node) jettyfleet_node_held_out == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the agent on {{ $labels.node }} is not connected; run 'systemctl status jettyfleet-agent' on that host"
      - alert: JettyfleetCertificateEnds
        expr: jettyfleet_certificate_expiry_timestamp_seconds > 0 and jettyfleet_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: "a certificate expires soon ({{ $labels.cluster }} {{ $labels.node }}); run 'jettyfleet pki renew --dir /etc/jettyfleet/authority --out new'"
      - alert: JettyfleetDrillFailed
        expr: increase(jettyfleet_operations_total{kind="drill",result="failed"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "a drill has failed; run 'jettyfleet drill list'"
      - alert: JettyfleetCoordinatorAway
        expr: up{job="jettyfleet"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "the coordinator is not responding; run 'systemctl status jettyfleet-coordinator' on its host"
