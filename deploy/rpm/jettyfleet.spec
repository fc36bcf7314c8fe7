# The packages for Enterprise Linux 9 and 10, from the same files as Debian's. `scripts/package --rpm` builds them with Debian's
# own rpm from programs that are there already; what they need is read from the programs themselves.
%global debug_package %{nil}
%global _build_id_links none
# install-files has stripped the programs and compressed the pages.
%global __strip /bin/true
%global __brp_compress %{nil}
%global __brp_mangle_shebangs %{nil}
# Python is only recommended, because only notifications and the drivers of load balancers need it.
%global __requires_exclude ^/usr/bin/python3$
%global _binary_payload w3.zstdio

Name:     jettyfleet
Version:  %{jettyfleet_version}
Release:  1
Summary:  Operators' client for Jetty on Pacemaker clusters
License:  not-licensed
URL:      https://jettyfleet.example
Packager: jettyfleet maintainers <maintainers@jettyfleet.example>
Group:    Applications/System
Provides: %{jettyfleet_bundled_client}

%description
jettyfleet looks after Jetty as a cloned systemd resource of Pacemaker clusters
with HAProxy in front. This is what operators type: it shows how clusters are,
applies descriptions, runs failover drills and rollouts, and issues the fleet's
certificates. It speaks with the coordinator.

%package agent
Summary:  Agent for Jetty on Pacemaker clusters
Group:    System Environment/Daemons
Provides: %{jettyfleet_bundled_agent}
Requires: systemd
Recommends: python3
Suggests: haproxy
Suggests: nftables
Suggests: pcs

%description agent
jettyfleet looks after Jetty as a cloned systemd resource of Pacemaker clusters
with HAProxy in front. The agent runs on every cluster node and on the load
balancers' hosts. It observes the host, and acts for the coordinator; whatever
it takes out of service comes back by itself.

%package coordinator
Summary:    Coordinator for Jetty on Pacemaker clusters
Group:      System Environment/Daemons
Provides:   %{jettyfleet_bundled_coordinator}
Requires:   systemd
Requires:   tar
Requires:   tzdata
Recommends: jettyfleet
Recommends: python3

%description coordinator
jettyfleet looks after Jetty as a cloned systemd resource of Pacemaker clusters
with HAProxy in front. The coordinator knows how every cluster is, runs drills
and rollouts node by node, and keeps the journal of what was done. One host has
it; agents and operators connect to it.

%install
cd %{jettyfleet_checkout}
deploy/rpm/install-files %{buildroot} %{_builddir}

%files -f jettyfleet.files
%files agent -f jettyfleet-agent.files
%files coordinator -f jettyfleet-coordinator.files

# An upgrade neither stops nor starts a daemon: each starts itself anew when nothing is in flight. On removal $1 is 0.
%post agent
systemd-sysusers jettyfleet-agent.conf || :
if [ $1 -eq 1 ]; then
    systemctl --no-reload preset jettyfleet-agent.service jettyfleet-sweep.service jettyfleet-maintain.service || :
fi
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload || :
    if [ $1 -eq 1 ]; then systemctl start jettyfleet-agent.service || :; fi
fi
/usr/lib/jettyfleet/set-up-check-ports || :
# The program reads its settings before it prints its version.
jettyfleet-agent --version >/dev/null || echo "jettyfleet-agent: this version will not start until that is corrected" >&2

%preun agent
if [ $1 -eq 0 ]; then
    # What is in force ends by the agent's own program, so it ends first.
    if [ -d /run/systemd/system ] && jettyfleet-agent is-set-up 2>/dev/null; then
        jettyfleet-agent leave && jettyfleet-stager settle || {
            echo "jettyfleet-agent: not removed, see above" >&2
            exit 1
        }
    fi
    systemctl --no-reload disable --now jettyfleet-agent.service jettyfleet-sweep.service jettyfleet-maintain.service || :
fi

%postun agent
if [ -d /run/systemd/system ]; then systemctl daemon-reload || :; fi
# It has left: there is nothing in it that another installation could use.
if [ $1 -eq 0 ]; then rm -rf /var/lib/jettyfleet-agent /var/lib/jettyfleet-check; fi
# systemd removes a check port's own folder in /run, but not the one above it.
if [ $1 -eq 0 ]; then rmdir /run/jettyfleet-check 2>/dev/null || :; fi

%post coordinator
systemd-sysusers jettyfleet-coordinator.conf || :
if [ $1 -eq 1 ]; then systemctl --no-reload preset jettyfleet-coordinator.service jettyfleet-notify.socket || :; fi
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload || :
    if [ $1 -eq 1 ]; then systemctl start jettyfleet-notify.socket jettyfleet-coordinator.service || :; fi
    systemctl try-restart jettyfleet-standby.service || :
fi
jettyfleet-coordinator --version >/dev/null ||
    echo "jettyfleet-coordinator: this version will not start until that is corrected" >&2

%preun coordinator
if [ $1 -eq 0 ]; then
    systemctl --no-reload disable --now jettyfleet-coordinator.service jettyfleet-notify.socket \
        jettyfleet-standby.service || :
fi

%postun coordinator
if [ -d /run/systemd/system ]; then systemctl daemon-reload || :; fi
if [ $1 -eq 0 ] && [ -d /var/lib/jettyfleet-coordinator ]; then
    echo "jettyfleet-coordinator: its state stays in /var/lib/jettyfleet-coordinator and /var/lib/jettyfleet-notify"
fi

%changelog
%(cd %{jettyfleet_checkout} && deploy/rpm/changelog %{version})
