"""Starts the three nodes, and a load balancer whose rendered files are in place, as docs/load-balancers.md says."""
import contextlib
import http.client
import pathlib
import subprocess
import sys
import time

NODES = {"node-01": "127.0.0.11", "node-02": "127.0.0.12", "node-03": "127.0.0.13"}
BALANCER = ("127.0.0.1", 80)
SET_UP = {
    "haproxy": r"""mkdir -p /run/haproxy; echo 1 >/var/lib/haproxy/server-state
        printf 'frontend site\n    bind 127.0.0.1:80\n    default_backend jetty\n' >>/etc/haproxy/haproxy.cfg
        haproxy -D -f /etc/haproxy/haproxy.cfg -f /etc/haproxy/conf.d""",
    "nginx": """cd /etc/nginx && rm sites-enabled/default
        echo 'include jettyfleet/*.conf; server { location / { include jettyfleet/jetty.proxy; } }' >conf.d/site.conf
        nginx""",
    "apache": r"""cd /etc/apache2 && rm sites-enabled/000-default.conf
        echo '127.0.0.1 localhost' >/etc/hosts
        a2enmod -q proxy proxy_http proxy_balancer slotmem_shm lbmethod_byrequests proxy_hcheck headers
        printf 'ServerName localhost\nInclude jettyfleet/*.conf\n' >sites-enabled/site.conf
        printf '<VirtualHost *:80>\nInclude jettyfleet/jetty.proxy\n</VirtualHost>\n' >>sites-enabled/site.conf
        apache2ctl start""",
}


def connect(address, timeout=15):
    return contextlib.closing(http.client.HTTPConnection(*address, timeout=timeout))


def ask(path="/", cookie="", method="GET", timeout=15):
    """Returns the node that answered with 200 through the load balancer, or else what went wrong."""
    with connect(BALANCER, timeout) as connection:
        try:
            connection.request(method, path, b"x" if method == "POST" else None, {"Cookie": cookie} if cookie else {})
            response = connection.getresponse()
            response.read()
        except (OSError, http.client.HTTPException) as error:
            return type(error).__name__
    return response.headers["X-Node"] if response.status == 200 else f"status {response.status}"


class Site:
    def __init__(self, kind):
        self.processes = {}
        for node in NODES:
            self.start_node(node)
        for address in NODES.values():
            self._wait_for(lambda: self._set_cookie((address, 8080)))
        started = subprocess.run(["sh", "-ec", SET_UP[kind]], capture_output=True, text=True)
        assert started.returncode == 0 and not started.stderr, f"{kind} did not start cleanly: {started.stderr}"
        # This maps each node to the cookie that binds a client to it.
        self.cookies = {}
        self.wait_for_all_nodes()

    def start_node(self, node):
        program = pathlib.Path(__file__).with_name("node.py")
        self.processes[node] = subprocess.Popen([sys.executable, "-B", program, node, NODES[node]])

    def wait_for_all_nodes(self):
        self.cookies.clear()

        def have_all_answered():
            node, cookie = self._set_cookie(BALANCER)
            self.cookies[node] = cookie
            return self.cookies.keys() >= NODES.keys()
        self._wait_for(have_all_answered)

    @staticmethod
    def _set_cookie(address):
        with connect(address) as connection:
            connection.request("GET", "/")
            headers = connection.getresponse().headers
        return headers["X-Node"], headers.get("Set-Cookie", "").split(";")[0]

    @staticmethod
    def _wait_for(condition):
        end = time.monotonic() + 60
        while time.monotonic() < end:
            with contextlib.suppress(OSError):
                if condition():
                    return
            time.sleep(0.05)
        raise AssertionError("not all nodes answer")
