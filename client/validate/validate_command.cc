#include "client/validate/validate_command.h"

#include <google/protobuf/struct.pb.h>
#include <unistd.h>

#include <cstddef>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "client/credentials_bundle.h"
#include "client/validate/file_kinds.h"
#include "common/description/json_schema.h"
#include "common/file.h"
#include "common/render/text.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

struct ValidatedFile {
  std::string kind;
  FileDiagnostics diagnostics;
};

absl::StatusOr<std::string> ReadInput(const std::string& path, const std::string& name) {
  std::size_t limit = 0;
  for (const FileKind& kind : FileKinds()) {
    if (kind.limit_bytes > limit) limit = kind.limit_bytes;
  }
  return path == "-" ? ReadDescriptor(STDIN_FILENO, name, limit) : ReadSmallFile(path, limit);
}

ValidatedFile ValidateFile(const std::string& path, const std::string& given_kind) {
  ValidatedFile file{given_kind, {path == "-" ? "standard input" : path}};
  FileDiagnostics& diagnostics = file.diagnostics;
  diagnostics.is_strict = true;
  const absl::StatusOr<std::string> bytes = ReadInput(path, diagnostics.file);
  if (!bytes.ok()) {
    diagnostics.errors.emplace_back(bytes.status().message());
    return file;
  }
  if (file.kind.empty()) file.kind = DetectFileKind(path, *bytes);
  const absl::Span<const FileKind> kinds = FileKinds();
  const auto kind = absl::c_find_if(kinds, [&file](const FileKind& known) { return known.name == file.kind; });
  if (kind == kinds.end()) {
    diagnostics.Error(1, "cannot determine what kind of file this is; specify it with --kind");
  } else if (bytes->size() > kind->limit_bytes) {
    diagnostics.Error(1, absl::StrCat("the file is larger than ", kind->limit_bytes >> 10, " KiB"));
  } else {
    kind->check(*bytes, &diagnostics);
  }
  return file;
}

// A path may contain bytes that JSON cannot represent.
void SetText(std::string text, google::protobuf::Value* value) {
  for (std::size_t at; (at = FindInvalidUtf8(text)) != text.npos;) text[at] = '?';
  value->set_string_value(WithoutKeys(text));
}

void SetTexts(const std::vector<std::string>& texts, google::protobuf::ListValue* list) {
  for (const std::string& text : texts) SetText(text, list->add_values());
}

void AddToJson(const ValidatedFile& file, google::protobuf::ListValue* files) {
  auto& fields = *files->add_values()->mutable_struct_value()->mutable_fields();
  SetText(file.diagnostics.file, &fields["file"]);
  SetText(file.kind, &fields["kind"]);
  fields["valid"].set_bool_value(file.diagnostics.errors.empty());
  SetTexts(file.diagnostics.errors, fields["errors"].mutable_list_value());
  SetTexts(file.diagnostics.warnings, fields["warnings"].mutable_list_value());
}

void PrintValidated(const ValidatedFile& file, const Console& console) {
  for (const std::string& error : file.diagnostics.errors) console.err << Harmless(WithoutKeys(error)) << std::endl;
  for (const std::string& warning : file.diagnostics.warnings)
    console.err << "warning: " << Harmless(WithoutKeys(warning)) << std::endl;
  if (file.diagnostics.errors.empty()) {
    console.out << Harmless(file.diagnostics.file) << ": valid " << file.kind << " file" << std::endl;
  }
}

}  // namespace

ExitCode RunValidate(const Session& session, const ValidateArguments& arguments) {
  const Console& console = session.console();
  if (arguments.print_schema) {
    console.out << DescriptionJsonSchema() << std::flush;
    return kExitYes;
  }
  if (arguments.files.empty()) return FailUsage(console, "no file given; see jettyfleet validate --help");
  google::protobuf::Struct result;
  auto& fields = *result.mutable_fields();
  bool valid = true;
  for (const std::string& path : arguments.files) {
    const ValidatedFile file = ValidateFile(path, arguments.kind);
    valid = valid && file.diagnostics.errors.empty();
    AddToJson(file, fields["files"].mutable_list_value());
    if (!session.json()) PrintValidated(file, console);
  }
  fields["valid"].set_bool_value(valid);
  session.Print(result, "");
  return valid ? kExitYes : kExitUsage;
}

}  // namespace jettyfleet
