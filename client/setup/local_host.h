// Finds what `jettyfleet setup` needs to know about the host that it runs on.
#ifndef JETTYFLEET_CLIENT_SETUP_LOCAL_HOST_H_
#define JETTYFLEET_CLIENT_SETUP_LOCAL_HOST_H_

#include <string>

#include "absl/status/statusor.h"
#include "client/setup/setup_steps.h"

namespace jettyfleet {

// Looks in `directory` and in its subdirectory rpm. Of several versions, the client's own is taken.
absl::StatusOr<PackageFiles> FindPackageFiles(const std::string& directory, const std::string& package);

std::string OwnHostName();

// Returns true if this host resolves its own name to an address that others can use.
bool HasUsableOwnName();

// Returns this host's address towards `peer`, or its name if there is none.
std::string OwnAddressFor(const std::string& peer);

// Returns the user's login name, in a form that a certificate can have.
std::string OwnUserName();

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_SETUP_LOCAL_HOST_H_
