"""The application that nodes run, in versions; and some that are not well."""
import io
import zipfile

# One JSP is enough to see whether a session goes on: its counter must never go back.
_COUNTER_JSP = """<%@ page session="true" contentType="text/plain" trimDirectiveWhitespaces="true" %><%
{before}Integer count = (Integer) session.getAttribute("count");
count = count == null ? 1 : count + 1;
session.setAttribute("count", count);
%>node=<%= java.net.InetAddress.getLocalHost().getHostName() %> count=<%= count %> version={version}
"""
_WEB_XML = """<web-app xmlns="http://xmlns.jcp.org/xml/ns/javaee" version="3.1">
{servlet}<welcome-file-list><welcome-file>index.jsp</welcome-file></welcome-file-list></web-app>
"""
# In front of the counter, as a servlet filter would be: a session of whole numbers, each under a key of its own in Redis, in
# the place of Jetty's.
_KEEPER_JSP = """<%@ page session="false" import="java.io.*, java.lang.reflect.*, java.net.Socket, javax.servlet.http.*" %><%!
static String redis(String... words) throws IOException {{
  try (Socket socket = new Socket("{host}", {port})) {{
    socket.getOutputStream().write((String.join(" ", words) + "\\r\\n").getBytes());
    BufferedReader answer = new BufferedReader(new InputStreamReader(socket.getInputStream()));
    String first = answer.readLine();
    if (first == null || first.startsWith("-")) throw new IOException("Redis: " + first);
    return first.startsWith("$") && !first.equals("$-1") ? answer.readLine() : null;
  }}
}}
static HttpSession session(final String id) {{
  return (HttpSession) Proxy.newProxyInstance(HttpSession.class.getClassLoader(), new Class<?>[] {{HttpSession.class}}, new InvocationHandler() {{
    public Object invoke(Object self, Method called, Object[] given) throws IOException {{
      if (called.getName().equals("setAttribute")) return redis("SET", id + "." + given[0], "" + given[1], "EX", "1800");
      if (!called.getName().equals("getAttribute")) throw new UnsupportedOperationException(called.getName());
      String value = redis("GET", id + "." + given[0]);
      return value == null ? null : Integer.valueOf(value);
    }}
  }});
}}
%><%
String id = null;
if (request.getCookies() != null) for (Cookie one : request.getCookies()) if (one.getName().equals("SESSION")) id = one.getValue();
if (id == null) response.addCookie(new Cookie("SESSION", id = java.util.UUID.randomUUID().toString()));
final HttpSession kept = session(id);
request.getRequestDispatcher("/counter.jsp").forward(new HttpServletRequestWrapper(request) {{
  public HttpSession getSession() {{ return kept; }}
  public HttpSession getSession(boolean make) {{ return kept; }}
}}, response);
%>"""
# Some requests for it are under way at any moment.
_SLOW_JSP = """<%@ page session="false" contentType="text/plain" %><% Thread.sleep(300); %>ok
"""
# For the load balancer's own checks: no session is made by asking it.
_HEALTH_JSP = """<%@ page session="false" contentType="text/plain" trimDirectiveWhitespaces="true" %>ok
"""
# What takes long, for tests/lab/client.py.
_LONG = {
    "report.jsp": """<%@ page session="false" contentType="text/plain" trimDirectiveWhitespaces="true" %><%
for (int i = Integer.parseInt(request.getParameter("s")); i > 0; --i) {
  out.println(i + " more rows"); out.flush(); response.flushBuffer(); Thread.sleep(1000);
}
%>end of report
""",
    "upload.jsp": """<%@ page session="false" contentType="text/plain" trimDirectiveWhitespaces="true" %><%
if (request.getParameter("wait") != null) Thread.sleep(1000L * Integer.parseInt(request.getParameter("wait")));
long bytes = 0;
byte[] part = new byte[8192];
for (int got; (got = request.getInputStream().read(part)) > 0; ) bytes += got;
%><%= bytes %>
"""}


def counter(version, slow_ms=0):
    """The counter, `slow_ms` slower for each request."""
    before = f"Thread.sleep({slow_ms});\n" if slow_ms else ""
    return _war({"index.jsp": _COUNTER_JSP.format(before=before, version=version), "health.jsp": _HEALTH_JSP,
                 "slow.jsp": _SLOW_JSP, "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def with_manifest(version: str) -> bytes:
    """Returns the counter with its version in the manifest, as Maven builds it."""
    return _war({"index.jsp": _COUNTER_JSP.format(before="", version=version), "health.jsp": _HEALTH_JSP,
                 "META-INF/MANIFEST.MF": f"Manifest-Version: 1.0\r\nImplementation-Version: {version}\r\n",
                 "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def with_health_page(version: str, name: str) -> bytes:
    """Returns the counter, whose only health page has that name."""
    return _war({"index.jsp": _COUNTER_JSP.format(before="", version=version), name: _HEALTH_JSP,
                 "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def fails_in_long_sessions(version, if_exists="/"):
    """The counter, which answers 500 in sessions that are older than 4 s, on hosts that have the file `if_exists`. No
    health check or smoke test has such a session."""
    before = (f'if (new java.io.File("{if_exists}").exists() && '
              "System.currentTimeMillis() - session.getCreationTime() > 4000) { response.sendError(500); return; }\n")
    return _war({"index.jsp": _COUNTER_JSP.format(before=before, version=version), "health.jsp": _HEALTH_JSP,
                 "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def refuses_uploads(version):
    """The counter, whose health page and start page work, and which answers every upload with 403."""
    return _war({"index.jsp": _COUNTER_JSP.format(before="", version=version), "health.jsp": _HEALTH_JSP,
                 "upload.jsp": "<% response.sendError(403); %>", "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def has_to_be_filled(version, most_s):
    """The counter with `filled.jsp`, which says no for a time drawn anew with each start, from when it is asked first; then it
    says yes, and since when."""
    filled = f"""<%@ page session="false" contentType="text/plain" trimDirectiveWhitespaces="true" %><%!
static final long AT = System.currentTimeMillis() + (long) (Math.random() * {most_s}000);
%><% if (System.currentTimeMillis() < AT) response.setStatus(503); %><%= response.getStatus() == 200 ? "filled at " : "empty until " %><%= AT %>
"""
    return _war({"index.jsp": _COUNTER_JSP.format(before="", version=version), "health.jsp": _HEALTH_JSP,
                 "filled.jsp": filled, "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def keeps_its_sessions(version, redis):
    """The counter with sessions of its own in Redis at HOST:PORT, of which Jetty knows nothing."""
    host, port = redis.split(":")
    return _war({"index.jsp": _KEEPER_JSP.format(host=host, port=port), "health.jsp": _HEALTH_JSP,
                 "counter.jsp": _COUNTER_JSP.format(before="", version=version),
                 "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def with_errors(version, one_in=0):
    """The counter, and beside it `other.jsp`, which answers one request in so many with 500; and `block.jsp`, which never
    answers and holds the thread."""
    other = (f"<%! static final java.util.concurrent.atomic.AtomicLong ASKED = new java.util.concurrent.atomic.AtomicLong(); %>"
             f"<% if ({one_in} > 0 && ASKED.incrementAndGet() % {max(one_in, 1)} == 0) response.sendError(500); %>ok")
    block = "<%! static synchronized void block() throws Exception { Thread.sleep(3600000); } %><% block(); %>"
    page = '<%@ page session="false" contentType="text/plain" %>'
    return _war({"index.jsp": _COUNTER_JSP.format(before="", version=version), "health.jsp": _HEALTH_JSP,
                 "other.jsp": page + other, "block.jsp": page + block, "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def with_front_page(version: str, html: str, files: tuple[str, ...] = ()) -> bytes:
    """Returns the counter, with `html` at the end of its front page and with these static files."""
    page = _COUNTER_JSP.format(before="", version=version).replace("text/plain", "text/html") + html
    return _war({"index.jsp": page, "health.jsp": _HEALTH_JSP, "WEB-INF/web.xml": _WEB_XML.format(servlet=""),
                 **dict.fromkeys(files, "start();")})


def fails_if_exists(version: str, orders_fail: str, start_fails: str) -> bytes:
    """Returns the counter, which depends on its host. `other.jsp` answers 500 while the file `orders_fail` exists, and
    the application does not start while `start_fails` does."""
    page = '<%@ page session="false" contentType="text/plain" %>'
    other = f'<% if (new java.io.File("{orders_fail}").exists()) response.sendError(500); %>ok'
    first = f'<%! {{ if (new java.io.File("{start_fails}").exists()) Runtime.getRuntime().halt(1); }} %>'
    return _war({"index.jsp": _COUNTER_JSP.format(before="", version=version), "health.jsp": _HEALTH_JSP,
                 "other.jsp": page + other, "first.jsp": first,
                 "WEB-INF/web.xml": _WEB_XML.format(servlet=_at_start("<jsp-file>/first.jsp</jsp-file>"))})


def ends_jetty(version, after_s=0, by_kill=False):
    """The counter, with which the JVM ends `after_s` s after its start: it halts or, as for memory, is killed."""
    end = 'new ProcessBuilder("sh", "-c", "kill -9 $PPID").start()' if by_kill \
        else "Runtime.getRuntime().halt(1)"
    later = (f"new Thread() {{ public void run() {{ try {{ Thread.sleep({after_s}000L); {end}; }} "
             "catch (Exception error) { } } }.start();")
    first = f"<%! public void jspInit() {{ {later if after_s or by_kill else end + ';'} }} %>"
    return _war({"index.jsp": _COUNTER_JSP.format(before="", version=version), "health.jsp": _HEALTH_JSP,
                 "first.jsp": first,
                 "WEB-INF/web.xml": _WEB_XML.format(servlet=_at_start("<jsp-file>/first.jsp</jsp-file>"))})


def needs_newer_java():
    """Its servlet is compiled for a Java that there is not."""
    later = _at_start("<servlet-class>Later</servlet-class>")
    return _war({"index.jsp": "never", "health.jsp": _HEALTH_JSP, "WEB-INF/web.xml": _WEB_XML.format(servlet=later),
                 "WEB-INF/classes/Later.class": bytes.fromhex("cafebabe00000400")})


def runs_out_of_memory():
    """Jetty lives on, and whoever asks for the application is told that there is no memory."""
    return _war({"index.jsp": '<% if (true) throw new OutOfMemoryError("Java heap space"); %>',
                 "health.jsp": _HEALTH_JSP, "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def lacks_its_database():
    """Each of its pages answers 500, also the one that load balancers ask for."""
    page = '<% if (true) throw new IllegalStateException("no database"); %>'
    return _war({"index.jsp": page, "health.jsp": page, "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def _at_start(what):
    return f"<servlet><servlet-name>first</servlet-name>{what}<load-on-startup>1</load-on-startup></servlet>\n"


def warms_up(version, node, seconds):
    """On that node, the counter is slow after Jetty's start, and gets steadily faster for so many seconds."""
    left = f"{seconds}000 - java.lang.management.ManagementFactory.getRuntimeMXBean().getUptime()"
    is_there = f'java.net.InetAddress.getLocalHost().getHostName().equals("{node}")'
    return counter(version, f"{is_there} ? Math.max(0, {left}) / 250 : 0")


def does_not_deploy():
    """Jetty answers 503 for it."""
    return _war({"WEB-INF/web.xml": "<web-app><broken"})


def fails_its_health_check():
    """The load balancer is content with it, and the described probe is not."""
    return _war({"index.jsp": "<% response.sendError(500); %>", "health.jsp": _HEALTH_JSP,
                 "WEB-INF/web.xml": _WEB_XML.format(servlet="")})


def _war(files):
    """The same to the last byte wherever and whenever it is made: without times of its own."""
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as war:
        for name, text in {**_LONG, **files}.items():
            war.writestr(zipfile.ZipInfo(name), text)
    return content.getvalue()
