"""HAProxy on each load balancer, with a backend for each cluster behind it: a cookie for affinity, its own checks, an admin socket, and server states that survive reload and restart."""
from . import certificate, machine, several

COOKIE = "JFSRV"
# As docs/load-balancers.md has it for backends that people wrote themselves: HAProxy notices that a node has lost power, and
# sends safe requests again.
CONFIGURATION = """global
    maxconn 4000
    stats socket {socket} mode 660 level admin
    server-state-file /var/lib/haproxy/server-state

defaults
    mode http
    option http-server-close
    timeout connect 2s
    timeout check 2s
    timeout queue 1m
    timeout tunnel 1h
    timeout client 30s
    timeout server 30s
    option redispatch 1
    retries 3
    retry-on conn-failure empty-response
    option srvtcpka
    srvtcpka-idle 1s
    srvtcpka-intvl 1s
    srvtcpka-cnt 2
    load-server-state-from-file global
"""
CLUSTER = """
frontend {frontend}
    bind :{port}{tls}
{several}    default_backend {backend}

backend {backend}
    balance roundrobin
    http-request disable-l7-retry unless METH_GET
    cookie {cookie} insert indirect nocache
    option httpchk GET /counter/health.jsp
    default-server check inter 500 fall 2 rise 2 weight 100
"""

# HAProxy forgets states set at run time when it reloads, unless they were saved before. What was read is removed, or it
# would come back from a crash with what was drained long ago.
KEEP_STATES = """[Service]
ExecReload=
ExecReload=/usr/bin/xargs -0 -a /proc/${MAINPID}/cmdline /bin/sh -c 'exec "$$0" -c -q "$$@"'
ExecReload=-/usr/local/sbin/save-server-states
ExecReload=/bin/kill -USR2 $MAINPID
ExecReload=/bin/sleep 2
ExecReload=/bin/rm -f /var/lib/haproxy/server-state
ExecStartPost=/bin/rm -f /var/lib/haproxy/server-state
ExecStop=-/usr/local/sbin/save-server-states
"""
# As `jettyfleet route render haproxy` prints it.
SAVE_STATES = """#!/bin/sh
# It needs socat, and HAProxy's admin socket where Debian or Enterprise Linux has it.
for socket in /run/haproxy/admin.sock /var/lib/haproxy/stats; do test -S $socket && break; done
states=/var/lib/haproxy/server-state
echo 'show servers state' | socat - UNIX-CONNECT:$socket |
  awk 'NR == 1 { print } $1 > 0 && ($7 % 2 || int($7 / 4) % 4 || $8 != $9) { $5 = $18 = "-"; NF = 20; print }' > $states.new
test -s $states.new && mv $states.new $states
"""


# Beside the port for plain text, as clients of most sites have it.
TLS = """
    bind :{port} ssl crt /etc/haproxy/lab.pem"""
BY_TLS = " ssl verify none check-ssl inter 2s fastinter 500ms downinter 500ms"


def prepare(lab, host):
    root = lab.root(host)
    if lab.settings.shape == "site":
        (root / "etc/haproxy/lab.pem").write_text(certificate.with_key(lab))
    socket = lab.settings.places.haproxy_socket
    (root / "etc/haproxy/haproxy.cfg").write_text(CONFIGURATION.format(socket=socket) + "".join(
        CLUSTER.format(frontend=cluster.frontend, backend=cluster.backend, port=cluster.port, cookie=COOKIE,
                       several=several.frontend(lab), tls=TLS.format(port=cluster.tls_port) if lab.settings.shape == "site" else "")
        + "".join(f"    server {node} {lab.address(node)}:8080 cookie {node}{BY_TLS if lab.speaks_tls(node) else ''}\n"
                  for node in cluster.nodes)
        + several.backends(lab, cluster)
        for cluster in lab.behind(host)))
    drop_in = root / "etc/systemd/system/haproxy.service.d"
    drop_in.mkdir(parents=True, exist_ok=True)
    (drop_in / "keep-states.conf").write_text(KEEP_STATES)
    save = root / "usr/local/sbin/save-server-states"
    save.write_text(SAVE_STATES)
    save.chmod(0o755)
    machine.enable(root, "haproxy.service")
