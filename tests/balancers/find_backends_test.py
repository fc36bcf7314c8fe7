#!/usr/bin/python3 -B
"""Tests that the backends of nginx and Apache are found in configurations as sites write them."""
import pathlib
import tempfile
import unittest

import fake_host  # noqa: F401, because it puts the drivers on the path

import apache_backends
import nginx_backends
from found_backend import Listener


class FindBackendsTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "jettyfleet").mkdir()

    def nginx(self, upstream):
        (self.root / "nginx.conf").write_text("http { include *.site; include nginx.conf; }")
        (self.root / "shop.site").write_text(f"""
            upstream shop {{ {upstream} }}  # upstream old {{ server gone; }}
            server {{ listen 80 default_server; return 301 https://$host$request_uri; }}
            server {{ listen 443 ssl; server_name *.example.com "shop.example.com";
                      location ~ \\.php$ {{ proxy_pass http://shop; }}
                      location /buy/ {{ proxy_pass http://shop/app/; }} }}""")
        (backend,) = nginx_backends.find(str(self.root / "nginx.conf"))
        return backend

    def test_an_upstream_with_its_own_server_lines_needs_a_change(self):
        backend = self.nginx("ip_hash; server 10.0.0.1:8080; server [::1]:8081 backup;")
        self.assertEqual(backend.servers, {"10.0.0.1": ("10.0.0.1", 8080), "::1": ("::1", 8081)})
        self.assertTrue(backend.has_affinity)
        self.assertIn("jettyfleet/shop.servers", backend.needed_change)
        self.assertEqual(backend.listeners, [Listener("", 443, True, name, "/buy/", "/app/")
                                             for name in ("", "shop.example.com")])

    def test_an_upstream_that_includes_its_servers_can_be_steered(self):
        (self.root / "jettyfleet/shop.servers").write_text("server 10.0.0.1:8080; # name=node-01\n")
        backend = self.nginx("hash $request_uri; include jettyfleet/shop.servers;")
        self.assertEqual((backend.servers, backend.needed_change), ({"node-01": ("10.0.0.1", 8080)}, ""))
        self.assertFalse(backend.has_affinity)

    def test_a_balancer_of_apache_is_found_with_its_virtual_host(self):
        (self.root / "apache2.conf").write_text("Listen 443\nIncludeOptional *.site\n")
        (self.root / "shop.site").write_text("""<VirtualHost *:443>
              ServerName https://shop.example.com:443
              SSLEngine On
              <Proxy "balancer://shop">
                BalancerMember http://10.0.0.1:8080 \\
                  route=a
                # BalancerMember http://10.0.0.2:8080
                ProxySet stickysession=JSESSIONID
              </Proxy>
              ProxyPass / balancer://shop/
            </VirtualHost>""")
        (backend,) = apache_backends.find(str(self.root))
        self.assertEqual(backend.servers, {"a": ("10.0.0.1", 8080)})
        self.assertTrue(backend.has_affinity)
        self.assertIn(Listener("", 443, True, "shop.example.com", "/", "/"), backend.listeners)
        self.assertIn("shop.members", backend.needed_change)


if __name__ == "__main__":
    unittest.main()
