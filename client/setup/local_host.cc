#include "client/setup/local_host.h"

#include <netdb.h>
#include <pwd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <climits>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <system_error>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/file.h"
#include "common/unique_fd.h"
#include "common/version.h"

namespace jettyfleet {
namespace {

using Addresses = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

// The coordinator listens on IPv4 by default.
Addresses ResolveV4(const std::string& host) {
  addrinfo wanted = {};
  wanted.ai_family = AF_INET;
  wanted.ai_socktype = SOCK_DGRAM;
  addrinfo* found = nullptr;
  return {getaddrinfo(host.c_str(), "22", &wanted, &found) == 0 ? found : nullptr, freeaddrinfo};
}

std::string NumericHost(const sockaddr* address, socklen_t size) {
  char text[NI_MAXHOST] = {};
  return getnameinfo(address, size, text, sizeof text, nullptr, 0, NI_NUMERICHOST) == 0 ? text : "";
}

// A package file is called NAME_VERSION_ARCH.deb or NAME-VERSION.ARCH.rpm.
absl::StatusOr<std::string> FindPackageFile(const std::filesystem::path& directory, const std::string& prefix,
                                            const std::string& extension) {
  std::vector<std::string> files;
  for (const std::filesystem::path& folder : {directory, directory / "rpm"}) {
    for (const std::filesystem::path& path : PathsIn(folder)) {
      const std::string name = path.filename();
      if (absl::StartsWith(name, prefix) && absl::EndsWith(name, extension) && absl::ascii_isdigit(name[prefix.size()]))
        files.push_back(path.lexically_normal());
    }
  }
  const auto own = absl::c_find_if(files, [](const std::string& file) { return absl::StrContains(file, kVersion); });
  if (own != files.end()) return *own;
  if (files.size() <= 1) return files.empty() ? "" : files.front();
  return absl::InvalidArgumentError(absl::StrCat("none of ", absl::StrJoin(files, ", "), " has the client's version ",
                                                 kVersion, "; keep only the one that is to be installed"));
}

}  // namespace

absl::StatusOr<PackageFiles> FindPackageFiles(const std::string& directory, const std::string& package) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::canonical(directory, error);
  if (error) return absl::InvalidArgumentError(absl::StrCat("--packages ", directory, ": ", error.message()));
  const absl::StatusOr<std::string> deb = FindPackageFile(absolute, package + "_", ".deb");
  if (!deb.ok()) return deb.status();
  const absl::StatusOr<std::string> rpm = FindPackageFile(absolute, package + "-", ".rpm");
  if (!rpm.ok()) return rpm.status();
  return PackageFiles{package, *deb, *rpm};
}

std::string OwnHostName() {
  char name[HOST_NAME_MAX + 1] = {};
  gethostname(name, HOST_NAME_MAX);
  return name;
}

bool HasUsableOwnName() {
  const Addresses own = ResolveV4(OwnHostName());
  return own != nullptr && !absl::StartsWith(NumericHost(own->ai_addr, own->ai_addrlen), "127.");
}

std::string OwnAddressFor(const std::string& peer) {
  const std::string name = OwnHostName();
  // Connecting a datagram socket sends nothing, but chooses the local address.
  const Addresses remote = ResolveV4(peer);
  const UniqueFd fd(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_storage local = {};
  socklen_t size = sizeof local;
  if (remote == nullptr || connect(fd.get(), remote->ai_addr, remote->ai_addrlen) < 0 ||
      getsockname(fd.get(), reinterpret_cast<sockaddr*>(&local), &size) < 0) {
    return name;
  }
  const std::string address = NumericHost(reinterpret_cast<const sockaddr*>(&local), size);
  return address.empty() || absl::StartsWith(address, "127.") ? name : address;
}

std::string OwnUserName() {
  const char* const before_sudo = std::getenv("SUDO_USER");
  const passwd* const user = getpwuid(getuid());
  std::string name = before_sudo != nullptr ? before_sudo : user != nullptr ? user->pw_name : "";
  name = name.substr(0, name.find('@'));
  std::erase_if(name, [](char c) { return !absl::ascii_isalnum(c) && !absl::StrContains("._-", c); });
  return name.empty() ? "operator" : name;
}

}  // namespace jettyfleet
