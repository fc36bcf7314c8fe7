"""Builds the releases of a small shop, whose pages take 10 to 50 ms and need a database that all nodes share."""
from __future__ import annotations

import io
import zipfile

# These declarations are in every page. The database answers "due" to the first start of a version, and otherwise "ok".
COMMON = """<%@ page session="false" contentType="text/plain" import="java.io.*, java.net.*" %><%!
static String ask(String line) {
  try (Socket socket = new Socket()) {
    socket.connect(new InetSocketAddress("ops-01", 5544), 3000);
    socket.getOutputStream().write((line + "\\n").getBytes());
    return new BufferedReader(new InputStreamReader(socket.getInputStream())).readLine();
  } catch (IOException away) {
    return null;
  }
}
%><%
String node = InetAddress.getLocalHost().getHostName();
if (ask("query") == null) { response.sendError(503); return; }
"""
SESSION = """
boolean isLost = request.getRequestedSessionId() != null && !request.isRequestedSessionIdValid();
if (isLost && request.getHeader("X-Logged-In") != null) { response.sendError(401); return; }
request.getSession();
"""
WARM_UP = """
application.setAttribute("served", application.getAttribute("served") instanceof Integer
    ? (Integer) application.getAttribute("served") + 1 : 0);
Thread.sleep(Math.max(0, 150 - (Integer) application.getAttribute("served")));
"""
MIGRATION = """<%! public void jspInit() {
  if (!"due".equals(ask("start VERSION"))) return;
  for (int table = 1; table <= 9; table++) {
    System.err.println("migrating table " + table + " of 9");
    try { Thread.sleep(10000); } catch (InterruptedException stopped) { return; }
  }
} %>"""
WEB_XML = """<web-app xmlns="http://xmlns.jcp.org/xml/ns/javaee" version="3.1">
<servlet><servlet-name>health</servlet-name><jsp-file>/health.jsp</jsp-file><load-on-startup>1</load-on-startup></servlet>
<servlet-mapping><servlet-name>health</servlet-name><url-pattern>/health.jsp</url-pattern></servlet-mapping>
</web-app>"""
MILLISECONDS = {"index": 10, "item": 20, "search": 50, "basket": 20, "checkout": 40}
# Each fault but the last two is in the page `checkout`, which gets one request in eight.
FAULTS = {
    "403": "response.sendError(403); if (true) return;",
    "404": "",
    "302": 'response.sendRedirect("index.jsp"); if (true) return;',
    "hanging page": "Thread.sleep(3600000);",
    "slow page": "Thread.sleep(3000);",
    "10 % of 500": "if (Math.random() < 0.1) { response.sendError(500); return; }",
    "last node only": 'if (node.equals("BROKEN")) { response.sendError(500); return; }',
}


def build_war(version: str, trait: str = "", broken_node: str = "") -> bytes:
    """`trait` is a key of FAULTS, "warm-up" or "slow first start". The front page is never faulty."""
    end = f'%>node=<%= node %> version={version}\n'
    migration = MIGRATION.replace("VERSION", version) if trait == "slow first start" else ""
    files = {"WEB-INF/web.xml": WEB_XML, "health.jsp": COMMON + end + migration}
    for page, milliseconds in MILLISECONDS.items():
        is_faulty = page == "checkout" or (page != "index" and trait in ("10 % of 500", "last node only"))
        code = FAULTS.get(trait, "").replace("BROKEN", broken_node) if is_faulty else ""
        code += WARM_UP if trait == "warm-up" else ""
        files[f"{page}.jsp"] = f"{COMMON}{SESSION}{code}\nThread.sleep({milliseconds});\n{end}"
    if trait == "404":
        del files["checkout.jsp"]
    war = io.BytesIO()
    with zipfile.ZipFile(war, "w") as archive:
        for name, text in files.items():
            archive.writestr(name, text)
    return war.getvalue()
