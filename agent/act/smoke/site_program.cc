#include "agent/act/smoke/site_program.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "agent/act/maintain/task_program.h"
#include "agent/unit_output.h"
#include "agent/valid_text.h"
#include "common/file.h"
#include "common/proto_time.h"
#include "common/secrets/mask_secrets.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxSecretBytes = 64 << 10;
// Masking a shorter text would hide ordinary words and numbers.
constexpr std::size_t kMinMaskedBytes = 4;
constexpr std::size_t kOutputTailBytes = 64 << 10;
constexpr std::size_t kMaxOutputLines = 20;
constexpr std::size_t kMaxOutputLineBytes = 400;
// The agent waits this much longer than the time limit for systemd to start and to stop the unit.
constexpr absl::Duration kSystemdAllowance = absl::Seconds(15);

// The unit prints this and how the program ended, after all of the program's processes are gone. The exit code of
// systemd-run is not enough: it is 1 for a timeout and for a unit that never started, and 0 after SIGTERM.
constexpr absl::string_view kResultMarker = "jettyfleet-test-result ";
// This is systemd's exit status for a file that it could not execute.
constexpr absl::string_view kExecFailed = "203";

// Returns the parts of `secret` that a program may print, the longest first: a line, the value in NAME=VALUE or
// USER:PASSWORD, the last word of a header, and the encoding of basic authentication.
std::vector<std::string> PartsOfSecret(const std::string& secret) {
  std::vector<std::string> parts;
  const auto add = [&parts](absl::string_view text) {
    text = absl::StripAsciiWhitespace(text);
    if (text.size() > 1 && (text[0] == '"' || text[0] == '\'') && text.back() == text[0]) {
      text = text.substr(1, text.size() - 2);
    }
    if (text.size() >= kMinMaskedBytes) parts.emplace_back(text);
  };
  for (absl::string_view line : absl::StrSplit(secret, '\n', absl::SkipWhitespace())) {
    line = absl::StripAsciiWhitespace(line);
    add(line);
    add(line.substr(line.find_first_of(":=") + 1));
    add(line.substr(line.rfind(' ') + 1));
    add(absl::Base64Escape(line));
  }
  std::sort(parts.begin(), parts.end(), [](const auto& a, const auto& b) { return a.size() > b.size(); });
  return parts;
}

// Returns the length of `part` at the start of `text`, or 0 if it is not there. Each of its characters may be encoded
// as in a URL, a form or JSON.
std::size_t LengthOfEncoded(absl::string_view part, absl::string_view text) {
  if (absl::StartsWith(text, part)) return part.size();
  const std::size_t size = text.size();
  for (const char c : part) {
    const bool is_percent_encoded = text.size() >= 3 && text[0] == '%' &&
                                    absl::EqualsIgnoreCase(text.substr(1, 2), absl::BytesToHexString({&c, 1}));
    if (is_percent_encoded) {
      text.remove_prefix(3);
    } else if (text.size() >= 2 && text[0] == '\\' && text[1] == c) {
      text.remove_prefix(2);
    } else if (!text.empty() && (text[0] == c || (c == ' ' && text[0] == '+'))) {
      text.remove_prefix(1);
    } else {
      return 0;
    }
  }
  return size - text.size();
}

std::string WithoutSecret(absl::string_view line, const std::vector<std::string>& parts) {
  // The session of the test account is as good as its password.
  const std::size_t cookie = absl::AsciiStrToLower(line).find("cookie: ");
  std::string masked;
  for (absl::string_view rest = line.substr(0, cookie); !rest.empty();) {
    std::size_t length = 0;
    for (auto part = parts.begin(); part != parts.end() && length == 0; ++part) length = LengthOfEncoded(*part, rest);
    absl::StrAppend(&masked, length == 0 ? rest.substr(0, 1) : "***");
    rest.remove_prefix(std::max<std::size_t>(length, 1));
  }
  if (cookie != std::string::npos) absl::StrAppend(&masked, line.substr(cookie, std::strlen("cookie: ")), "***");
  return masked;
}

void AddLastLines(absl::string_view output, const std::string& secret, v1::SmokeTestResult* result) {
  const std::vector<std::string> parts = PartsOfSecret(secret);
  const std::vector<absl::string_view> lines = absl::StrSplit(output, absl::ByAnyChar("\r\n"), absl::SkipWhitespace());
  MaskNumbering masks;
  for (std::size_t i = lines.size() - std::min(lines.size(), kMaxOutputLines); i < lines.size(); ++i) {
    const std::string line =
        absl::StrReplaceAll(WithoutSecret(absl::StripTrailingAsciiWhitespace(lines[i]), parts), {{"\t", " "}});
    result->add_output(masks.Apply(MaskValue(line)).substr(0, kMaxOutputLineBytes));
  }
  MakeTextValid(result);
}

absl::Status NotRunError(const SiteProgram& program, const CommandResult& ran) {
  v1::SmokeTestResult printed;
  AddLastLines(ran.out, program.secret, &printed);
  std::string why(ran.status.message());
  if (why.empty()) why = printed.output().empty() ? absl::StrCat("exit ", ran.exit_code) : *printed.output().rbegin();
  return absl::UnavailableError(absl::StrCat("systemd could not run ", program.path, ": ", why,
                                             "; see journalctl -u 'jettyfleet-test-*' on the node"));
}

}  // namespace

absl::StatusOr<SiteProgram> FindSiteProgram(const SmokeTestPaths& paths, const std::string& name) {
  const absl::StatusOr<std::string> path = FindTaskProgram(paths.programs, name);
  if (absl::IsNotFound(path.status())) {
    return absl::NotFoundError(absl::StrCat(paths.programs, "/", name,
                                            " does not exist; install the smoke test's program there on every node"));
  }
  if (!path.ok()) return path.status();
  struct stat file = {};
  if (stat(path->c_str(), &file) != 0 || (file.st_mode & S_IROTH) == 0 || (file.st_mode & S_IXOTH) == 0) {
    return absl::FailedPreconditionError(absl::StrCat(
        *path, " runs as an unprivileged user, so all users must be able to read and execute it; run 'chmod 755 ",
        *path, "'"));
  }
  const std::string secret_path = absl::StrCat(paths.credentials, "/", name);
  absl::StatusOr<std::string> secret = ReadSmallFile(secret_path, kMaxSecretBytes);
  if (absl::IsNotFound(secret.status())) return SiteProgram{.path = *path};
  if (!secret.ok()) return secret.status();
  if (stat(secret_path.c_str(), &file) != 0 || (file.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
    return absl::FailedPreconditionError(
        absl::StrCat(secret_path, ": other users can read this file; run chmod 600 ", secret_path));
  }
  return SiteProgram{.path = *path, .secret_path = secret_path, .secret = *std::move(secret)};
}

Command SiteProgramCommand(const SiteProgram& program, const v1::RunSmokeTest& test, const SiteProgramRun& run) {
  // For systemd, a limit of 0 means none.
  const int64_t limit_ms = std::max<int64_t>(1, absl::ToInt64Milliseconds(run.time_left));
  const std::string output_path = NewUnitOutputPath();
  std::vector<std::string> argv = {
      "systemd-run",
      "--quiet",
      "--wait",
      "--collect",
      absl::StrCat("--property=StandardOutput=append:", output_path),
      absl::StrCat("--property=StandardError=append:", output_path),
      absl::StrCat("--unit=jettyfleet-test-", test.resource(), "-", absl::ToUnixMicros(run.now), ".service"),
      absl::StrCat("--description=jettyfleet: smoke test of ", test.resource()),
      // This also makes the file system read-only, gives the unit its own /tmp, and forbids new privileges.
      "--property=DynamicUser=yes",
      "--property=ProtectHome=yes",
      "--property=WorkingDirectory=/tmp",
      "--property=MemoryMax=1G",
      "--property=TasksMax=512",
      absl::StrCat("--property=RuntimeMaxSec=", limit_ms, "ms"),
      "--property=TimeoutStopSec=2s",
      absl::StrCat("--property=ExecStopPost=/bin/echo ", kResultMarker,
                   "${SERVICE_RESULT} ${EXIT_CODE} ${EXIT_STATUS}"),
      "--setenv=HOME=/tmp",
      absl::StrCat("--setenv=JETTYFLEET_URL=", run.url),
      absl::StrCat("--setenv=JETTYFLEET_HOST=", OneLine(run.host)),
      absl::StrCat("--setenv=JETTYFLEET_NODE=", OneLine(run.node)),
      absl::StrCat("--setenv=JETTYFLEET_RESOURCE=", test.resource()),
      absl::StrCat("--setenv=JETTYFLEET_CLUSTER=", OneLine(test.cluster())),
      absl::StrCat("--setenv=JETTYFLEET_VERSION=", OneLine(test.version())),
      absl::StrCat("--setenv=JETTYFLEET_PHASE=", test.is_trial() ? "trial" : "test"),
  };
  if (!program.secret_path.empty()) {
    argv.push_back(absl::StrCat("--property=LoadCredential=secret:", program.secret_path));
  }
  argv.push_back(program.path);
  return {.argv = std::move(argv),
          .timeout = run.time_left + kSystemdAllowance,
          .output_limit_bytes = kOutputTailBytes,
          .keep_tail = true,
          .unit_out_path = output_path};
}

absl::StatusOr<v1::SmokeTestResult> ReadSiteProgramResult(const SiteProgram& program, const v1::RunSmokeTest& test,
                                                          const CommandResult& ran) {
  absl::string_view output = ran.out;
  const std::size_t marker = output.rfind(kResultMarker);
  if (!ran.status.ok() || marker == absl::string_view::npos) return NotRunError(program, ran);
  const std::vector<absl::string_view> words =
      absl::StrSplit(output.substr(marker + kResultMarker.size()), absl::ByAnyChar(" \n"));
  if (words.size() < 3) return NotRunError(program, ran);
  const absl::string_view unit_result = words[0];
  const bool exited = words[1] == "exited";
  const std::string status = OneLine(words[2]);

  v1::SmokeTestResult result;
  if (unit_result == "success" && exited && status == "0") {
    if (!ran.Worked()) return NotRunError(program, ran);
    result.set_passed(true);
    return result;
  }
  if (status.empty()) return NotRunError(program, ran);
  if (exited && status == kExecFailed) {
    return absl::FailedPreconditionError(
        absl::StrCat(program.path, " cannot be executed; check that its first line names an installed interpreter, ",
                     "such as #!/bin/sh, and that every user can enter its directory"));
  }
  std::string how = absl::StrCat(exited ? "exited with status " : "was killed by signal ", status);
  if (unit_result == "oom-kill") how = "ran out of memory";
  if (unit_result == "timeout") {
    how = absl::StrCat("did not finish within the test's time limit of ",
                       absl::FormatDuration(FromProto(test.time_limit())));
  }
  result.set_problem(absl::StrCat("the program ", test.program(), " ", how));
  output = output.substr(0, marker);
  // The beginning of the first line may have been dropped, and with it what marks a secret.
  if (ran.out.size() >= kOutputTailBytes) output.remove_prefix(std::min(output.size(), output.find('\n')));
  AddLastLines(output, program.secret, &result);
  return result;
}

}  // namespace jettyfleet
