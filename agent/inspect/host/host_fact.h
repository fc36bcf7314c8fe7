// The host itself: kernel, release, packages, clock, and what of the cluster starts at boot.
#ifndef JETTYFLEET_AGENT_INSPECT_HOST_HOST_FACT_H_
#define JETTYFLEET_AGENT_INSPECT_HOST_HOST_FACT_H_

#include <systemd/sd-bus.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "agent/inspect/unit/unit_reader.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

// The `host` of an inspection; its `error` names each part that could not be read and is unknown. Reads a few files and
// asks systemd once, 300 ms at most. Any thread.
v1::Inspection ReadHost();

// PRETTY_NAME of os-release(5), unquoted; "Linux", which the manual gives as its default, where it is not set.
std::string PrettyNameOf(absl::string_view os_release);

// Installed packages, as Debian lists them.

// Of what the cluster and Jetty are made of: pacemaker, corosync, pcs, haproxy, jettyN, resource-agents, systemd, and
// openjdk-N-jre-headless, which is java-N-openjdk-headless to rpm.
bool IsPackageOfInterest(absl::string_view name);

// Those of them that are installed, in the file's order. Read in pieces, whatever its size (it is a megabyte or more).
// NotFound: no such file, so this is no Debian. FailedPrecondition: it cannot be read. ResourceExhausted: larger than
// 256 MiB. Source of the form: dpkg's status file, deb-control(5).
absl::StatusOr<std::vector<v1::PackageFact>> ReadDpkgStatus(const std::string& path);

// The same where rpm keeps the list.

// Those of interest (IsPackageOfInterest), by name. NotFound: there is no rpm. Otherwise its error.
absl::StatusOr<std::vector<v1::PackageFact>> AskRpm();

// Lines "NAME VERSION-RELEASE", as AskRpm has them printed.
std::vector<v1::PackageFact> ParseRpmPackages(absl::string_view lines);

// What of the cluster systemd starts at boot.

// pacemaker, corosync and pcsd with their unit file's state; one that has no unit file on this host is left out.
// Blocks; fails as SystemBus does, as a whole.
absl::StatusOr<std::vector<v1::EnabledFact>> AskBootUnits(const OpenBus& open = sd_bus_open_system);

// What installs updates on a host by itself, and so without regard to its cluster.

struct UpdateSettings {
  std::vector<v1::EnabledFact> units;  // of apt's and dnf's
  std::string apt_enable;              // what apt has for APT::Periodic::Enable; empty: nothing, which is on
  std::string apt_periodic;            // and for APT::Periodic::Unattended-Upgrade; empty: nothing
  std::string dnf_automatic;           // the text of dnf-automatic's configuration
};

// Pure: the enabled timers that install, and do not only download or tell. apt's runs everywhere and installs where
// unattended-upgrades is there and switched on; dnf-automatic.timer does as its configuration says.
std::vector<std::string> WhatInstallsUpdates(const UpdateSettings& settings);

// Asks systemd, apt and dnf's configuration. Blocks; fails as AskBootUnits does.
absl::StatusOr<std::vector<std::string>> AskWhatInstallsUpdates();

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_HOST_HOST_FACT_H_
