#include <map>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "client/command/archive_upload.h"
#include "client/command/commands.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

// Nodes read their files for it.
constexpr absl::Duration kUsualReading = absl::Minutes(5);

// The described names of folders; what nobody has named is called as its folder.
std::map<std::string, std::string> NamesByFolder(Session& session, const Arguments& arguments) {
  v1::GetStatusResponse response;
  std::map<std::string, std::string> names;
  if (!session.Call(&FleetStub::GetStatus, RequestOf<v1::GetStatusRequest>(arguments), &response).ok()) return names;
  for (const v1::ClusterStatus& cluster : response.clusters()) {
    for (const v1::ResourceDescription& resource : cluster.description().resources()) {
      if (!arguments.resource.empty() && resource.name() != arguments.resource) continue;
      for (const auto& [name, folder] : resource.configuration()) names[folder] = name;
    }
  }
  return names;
}

// "/etc/jetty9" is jetty9, and jetty9-2 where another folder is called so.
std::string NameOf(const std::string& folder, const std::map<std::string, std::string>& described,
                   std::set<std::string>* taken) {
  const auto found = described.find(folder);
  const std::string plain = found != described.end() ? found->second : folder.substr(folder.rfind('/') + 1);
  std::string name = plain;
  for (int i = 2; !taken->insert(name).second; ++i) name = absl::StrCat(plain, "-", i);
  return name;
}

// Files in which the node's name stands as a word: most likely each node has its own there.
std::vector<std::string> FilesThatName(const std::string& node, const v1::ConfigurationSet& set) {
  const auto is_part = [](char letter) {
    return absl::ascii_isalnum(static_cast<unsigned char>(letter)) || letter == '-';
  };
  std::vector<std::string> files;
  for (const v1::ConfigurationFile& file : set.files()) {
    const std::string& text = file.content();
    for (std::size_t at = text.find(node); at != std::string::npos; at = text.find(node, at + 1)) {
      const std::size_t end = at + node.size();
      if ((at > 0 && is_part(text[at - 1])) || (end < text.size() && is_part(text[end]))) continue;
      files.push_back(file.path());
      break;
    }
  }
  return files;
}

}  // namespace

ExitCode RunDescribeConfiguration(Session& session, const Arguments& arguments) {
  const Console& console = session.console();
  auto request = RequestOf<v1::ReadConfigurationRequest>(arguments);
  request.set_resource(arguments.resource);
  std::string node;
  std::string bytes;
  const grpc::Status status =
      session.Read(&FleetStub::ReadConfiguration, request, kUsualReading, [&](const auto& piece) {
        if (!piece.node().empty()) node = piece.node();
        bytes += piece.data();
      });
  if (!status.ok()) return session.Fail(status);
  v1::NodeConfiguration found;
  if (!found.ParseFromString(bytes)) {
    return FailWith(console, absl::StrCat("the response from ", node, " is corrupt; try again"), kExitUnreachable);
  }
  const std::map<std::string, std::string> described = NamesByFolder(session, arguments);
  std::set<std::string> taken;
  std::string to_describe;
  console.out << "configuration of " << Harmless(node) << ", including passwords and keys:\n";
  for (const v1::PlacedConfiguration& place : found.places()) {
    const std::string name = NameOf(place.target(), described, &taken);
    const std::string folder = absl::StrCat(arguments.out, "/", name);
    if (const absl::Status written = WriteFolder(place.set(), folder); !written.ok()) {
      return FailUsage(console, written.message());
    }
    console.out << kIndent << Harmless(folder) << ": " << Count(place.set().files_size(), "file") << " of "
                << Harmless(place.target()) << "\n";
    for (const std::string& file : FilesThatName(node, place.set())) {
      console.out << kIndent << kIndent << Harmless(file) << " contains the node name " << Harmless(node)
                  << "; replace it with ${node} if each node needs its own name in this file\n";
    }
    if (!described.contains(place.target()))
      absl::StrAppend(&to_describe, kIndent, kIndent, Harmless(absl::StrCat(name, ": ", place.target())), "\n");
  }
  for (const std::string& line : found.left_out()) console.out << "left out: " << Harmless(line) << "\n";
  if (!to_describe.empty()) {
    console.out << "to deploy any of these directories, add their entries to the resource in the description:\n"
                << kIndent << "configuration:\n"
                << to_describe;
  }
  console.out << "then: jettyfleet deploy " << Harmless(arguments.out) << "/NAME --version 1" << std::endl;
  return kExitYes;
}

ExitCode RunEvidenceList(Session& session, const Arguments& arguments) {
  return session.Show(&FleetStub::ListEvidence, RequestOf<v1::ListEvidenceRequest>(arguments), kUsual, RenderEvidence);
}

ExitCode RunEvidenceShow(Session& session, const Arguments& arguments) {
  auto request = RequestOf<v1::ReadEvidenceRequest>(arguments);
  request.set_id(arguments.id);
  std::string text;
  const grpc::Status status =
      session.Read(&FleetStub::ReadEvidence, request, kUsualReading, [&](const auto& piece) { text += piece.data(); });
  if (!status.ok()) return session.Fail(status);
  absl::StrReplaceAll({{"\t", "    "}}, &text);
  for (const absl::string_view line : absl::StrSplit(text, '\n')) session.console().out << Harmless(line) << "\n";
  session.console().out << std::flush;
  return kExitYes;
}

}  // namespace jettyfleet
