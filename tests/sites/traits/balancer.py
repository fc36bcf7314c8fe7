"""HAProxy's file in its many forms."""
from site_model import PORT, Cause, Meanwhile, Question, Site
from traits import trait

CERTIFICATE = "/etc/haproxy/site.pem"


@trait(one_of="binding")
def bound_by_address(site: Site) -> None:
    """balance source, and no cookie."""
    site.balancer.balance, site.balancer.cookie = "source", ""


@trait(one_of="binding")
def bound_by_session_id(site: Site) -> None:
    """HAProxy puts the server's name in front of Jetty's session id (cookie JSESSIONID prefix; HAProxy's manual)."""
    site.balancer.cookie, site.balancer.cookie_way = "JSESSIONID", "prefix nocache"


@trait(one_of="binding")
def bound_by_a_table(site: Site) -> None:
    """stick on src, as the manual of Jetty has it."""
    site.balancer.cookie = ""
    site.balancer.backend += ["stick-table type ip size 10k expire 30m", "stick on src"]


@trait()
def fewest_connections(site: Site) -> None:
    """balance leastconn, where nothing else is said."""
    if site.balancer.balance == "roundrobin":
        site.balancer.balance = "leastconn"


@trait()
def servers_with_names_of_their_own(site: Site) -> None:
    """The servers are called app1, app2 …"""
    site.balancer.servers = {node: f"app{number}" for number, node in enumerate(site.nodes, 1)}


@trait()
def backend_with_dots(site: Site) -> None:
    """The backend is called as the site is."""
    site.balancer.name = "be_www.example.com"


@trait(
    not_with={
        "bound-by-session-id": "HAProxy reads no cookies in mode tcp",
        "only-by-https": "HAProxy adds no headers in mode tcp",
    }
)
def connections_handed_on(site: Site) -> None:
    """mode tcp: HAProxy hands connections on (Jetty's manual, "Configuring HAProxy and Jetty")."""
    site.balancer.mode, site.balancer.cookie = "tcp", ""
    if site.balancer.balance != "source":
        site.balancer.backend += (
            ["stick-table type ip size 10k expire 30m", "stick on src"]
            if "stick on src" not in site.balancer.backend
            else []
        )


@trait(not_with={"connections-handed-on": "HAProxy repeats no request in mode tcp"})
def ready_for_a_power_cut(site: Site) -> None:
    """The backend has the lines that docs/reference/balancers.md describes for a node that loses power."""
    site.balancer.backend += [
        "option http-server-close",
        "option http-pretend-keepalive",
        "option srvtcpka",
        "srvtcpka-idle 1s",
        "srvtcpka-intvl 1s",
        "srvtcpka-cnt 2",
        "retry-on conn-failure empty-response",
        "http-request disable-l7-retry unless METH_GET",
    ]


@trait()
def sorry_server(site: Site) -> None:
    """A backup server has a page that says "back soon"."""
    site.balancer.backend.append("server sorry 127.0.0.1:8081 backup")
    site.balancer.more.append(
        'listen sorry\n    mode http\n    bind 127.0.0.1:8081\n'
        '    http-request return status 503 content-type text/plain string soon'
    )


@trait()
def words_with_commas_in_checks(site: Site) -> None:
    """HAProxy quotes what a check said if it has a comma (DataDog/integrations-core#281)."""
    site.balancer.more_of_check.append('http-check expect status 200 on-success "portal, db, mail:\\ fine"')


@trait(
    not_with={
        "connections-handed-on": "HAProxy redirects nobody in mode tcp",
        "login-at-another-host": "its clients never see the site's own pages",
    }
)
def https_for_clients(site: Site) -> None:
    """Port 80 only redirects to https, which HAProxy ends."""
    site.balancer.before.append(
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout /run/key -out /run/cert -days 9 -subj /CN=lb-01 "
        f"-addext subjectAltName=DNS:lb-01,DNS:{site.host or 'www'} 2>/dev/null"
    )
    site.balancer.before.append(f"cat /run/cert /run/key > {CERTIFICATE}; rm /run/key")
    site.balancer.gone.append(f"rm -f {CERTIFICATE}")
    site.balancer.binds.append(f"bind :443 ssl crt {CERTIFICATE}")
    site.balancer.frontend.append("http-request redirect scheme https code 301 unless { ssl_fc }")
    site.url = site.url.replace("http://", "https://")
    site.authority = "/run/cert"


@trait()
def returns_slowly(site: Site) -> None:
    """slowstart: a server that comes back gets its clients bit by bit."""
    site.balancer.server_defaults += " slowstart 10s"


@trait()
def closes_sessions_when_down(site: Site) -> None:
    """Maintenance would cut open requests, so a drain has to wait for them before."""
    site.balancer.server_defaults += " on-marked-down shutdown-sessions"


@trait()
def slow_checks(site: Site) -> None:
    """HAProxy's own times: every 2 s, and three in a row."""
    site.balancer.server_defaults = site.balancer.server_defaults.replace(
        "inter 500 fall 2 rise 2", "inter 2s fall 3 rise 2"
    )


@trait()
def weights_that_differ(site: Site) -> None:
    """One machine is stronger than the others."""
    site.balancer.weights = {site.nodes[0]: 200}


@trait(
    not_with=dict.fromkeys(
        ["connections-handed-on", "bound-by-address", "bound-by-a-table"],
        "a lab's clients all come from one address, and one such server is too small for them",
    )
)
def few_connections_for_a_server(site: Site) -> None:
    """maxconn: whoever comes beyond waits in HAProxy's queue."""
    site.balancer.server_defaults += " maxconn 8"


@trait()
def states_are_not_kept(site: Site) -> None:
    """Nobody set up a state file: a reload makes HAProxy forget what was drained, as it does by default."""
    site.balancer.globals = [line for line in site.balancer.globals if "state-file" not in line]
    site.balancer.defaults = [line for line in site.balancer.defaults if "state-from-file" not in line]


@trait()
def socket_without_admin(site: Site) -> None:
    """The stats socket is for monitoring, and may change nothing (haproxyctl#6, zabbix-haproxy#43)."""
    site.balancer.globals = [line.replace("level admin", "level operator") for line in site.balancer.globals]
    remedy = "sed -i 's/level operator/level admin/' /etc/haproxy/haproxy.cfg; systemctl reload haproxy"
    site.true_causes.append(Cause("level admin", [Meanwhile("lb-01", remedy)]))


@trait()
def second_backend(site: Site) -> None:
    """The same nodes are behind another frontend, too, for partners, in a backend that has the same servers."""
    site.more_backends.append("partners")
    site.more_urls.append(f"http://{site.host or 'lb-01'}:8000/counter/")


@trait(
    not_with={
        "names-changed-places": "nobody looks at this HAProxy's addresses",
        "socket-without-admin": "nobody uses this HAProxy's socket",
    }
)
def of_another_team(site: Site) -> None:
    """HAProxy belongs to others, and asks a port of the nodes whether they should have clients."""
    site.balancer.check_port = 8079
    site.balancer.server_defaults += " port 8079"
    setting = "/etc/jettyfleet/check-ports/8079"
    site.jetty.after_chown += [
        f"sed -n 's/^jetty.http.host=\\(.*\\)/JETTY=\\1:{PORT}/p' start.ini | install -D -m 644 /dev/stdin {setting}",
        "systemctl enable --now -q jettyfleet-check@8079.socket",
    ]
    site.jetty.gone.append(f"rm -f {setting}")
    site.jetty.gone.append("systemctl disable --now -q jettyfleet-check@8079.socket")
    site.jetty.gone.append("systemctl stop -q jettyfleet-check@8079.service")


@trait(
    not_with={
        "of-another-team": "it is the same balancer with other checks",
        "names-changed-places": "nobody looks at this HAProxy's addresses",
        "socket-without-admin": "nobody uses this HAProxy's socket",
    }
)
def checks_that_only_connect(site: Site) -> None:
    """The balancer opens a connection to the check port and requests no page, as keepalived's TCP_CHECK does."""
    of_another_team(site)
    site.balancer.checks_only_connect = True
    site.health.headers = site.headers


@trait(
    not_with={
        "of-another-team": "it is the same balancer with an older check port",
        "checks-that-only-connect": "it is the same balancer with other checks",
        "names-changed-places": "nobody looks at this HAProxy's addresses",
        "socket-without-admin": "nobody uses this HAProxy's socket",
    }
)
def check_port_that_relays(site: Site) -> None:
    """The check port was set up with version 0.2, and still passes the balancer's checks on to Jetty."""
    legacy = "/var/lib/jettyfleet-check/legacy-8079"
    site.jetty.after_chown.append(f"touch {legacy}")
    of_another_team(site)
    site.jetty.gone.append(f"rm -f {legacy}")


@trait(
    not_with={
        "weights-that-differ": "one person sets weights in one place",
        "socket-without-admin": "nobody can set a weight by that socket",
    }
)
def weight_set_by_hand(site: Site) -> None:
    """Somebody gave a server less to do, by the socket, and it has to stay so."""
    if site.balancer.balance == "source":
        # With its default hash, HAProxy accepts only the weights 0% and 100% at run time.
        site.balancer.backend.append("hash-type consistent")
    server = f"{site.balancer.name}/{site.balancer.server(site.nodes[0])}"
    site.before_operation.append(on_the_socket(f"set server {server} weight 50%"))
    if not site.balancer.check_port:
        site.questions.append(Question(["route", "show"], "weight 50"))


@trait(
    not_with={
        "socket-without-admin": "nobody can set an address by that socket",
        "reloads-of-haproxy": "a reload gives each server the address in the file again",
        "one-reload-before": "a reload gives each server the address in the file again",
    }
)
def names_changed_places(site: Site) -> None:
    """The servers' addresses come from DNS, which has given two of them each other's (haproxy#1412, #2103)."""
    names = [f"{site.balancer.name}/{site.balancer.server(node)}" for node in site.nodes[:2]]

    def lead_to(nodes: list[str]) -> list[Meanwhile]:
        return [
            on_the_socket(f"set server {name} addr {site.addresses[node]} port {PORT}")
            for name, node in zip(names, nodes)
        ]

    site.before_operation += lead_to(site.nodes[1::-1])
    site.true_causes.append(Cause("leads to", lead_to(site.nodes)))


def on_the_socket(command: str) -> Meanwhile:
    return Meanwhile("lb-01", f"echo '{command}' | socat - /run/haproxy/admin.sock")


@trait()
def one_section_for_all(site: Site) -> None:
    """`listen` in place of a frontend and a backend, as older files have it."""
    site.balancer.one_section = True


@trait()
def connections_are_closed(site: Site) -> None:
    """option httpclose: no connection is used twice."""
    site.balancer.defaults.append("option httpclose")


@trait()
def nothing_is_tried_again(site: Site) -> None:
    """retries 0 and no redispatch: what reaches a server that is gone fails."""
    site.balancer.defaults = [
        line for line in site.balancer.defaults if not line.startswith(("retries", "option redis"))
    ]
    site.balancer.defaults.append("retries 0")
