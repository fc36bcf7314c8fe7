#include "coordinator/backup/ca_key.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <zlib.h>

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "common/archive/archive_reader.h"
#include "common/file.h"
#include "common/pki/certificate.h"
#include "common/text.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxSearchedBytes = 64 << 20;
constexpr std::size_t kMaxPemBlockBytes = 16 << 10;
constexpr absl::string_view kPemBegin = "-----BEGIN ";

// Returns the PEM blocks whose first line contains `label`. Text from after a block may follow it.
std::vector<std::string> PemBlocks(absl::string_view text, absl::string_view label) {
  std::vector<std::string> blocks;
  for (std::size_t at = text.find(kPemBegin); at != absl::string_view::npos;) {
    const std::size_t next = text.find(kPemBegin, at + 1);
    const absl::string_view block = text.substr(at, next - at).substr(0, kMaxPemBlockBytes);
    if (absl::StrContains(block.substr(0, block.find('\n')), label)) blocks.emplace_back(block);
    at = next;
  }
  return blocks;
}

// zlib reads a file that is not compressed as it is.
std::string ReadWithoutGzip(const std::string& path) {
  gzFile file = gzopen(path.c_str(), "rbe");
  std::string content;
  std::string piece(64 << 10, '\0');
  while (file != nullptr && content.size() < kMaxSearchedBytes) {
    const int got = gzread(file, piece.data(), static_cast<unsigned>(piece.size()));
    if (got <= 0) break;
    content.append(piece, 0, static_cast<std::size_t>(got));
  }
  if (file != nullptr) gzclose(file);
  return content;
}

}  // namespace

void CaKeyFinder::AddAuthorities(absl::string_view pem) {
  for (std::string& block : PemBlocks(pem, "CERTIFICATE")) {
    if (!absl::c_linear_search(certificates_, block)) certificates_.push_back(std::move(block));
  }
}

bool CaKeyFinder::IsIn(absl::string_view content) const {
  const auto* der = reinterpret_cast<const unsigned char*>(content.data());
  std::vector<KeyPtr> keys;
  keys.emplace_back(d2i_AutoPrivateKey(nullptr, &der, static_cast<long>(content.size())));
  // An editor may have saved the key as UTF-16.
  const std::string text = absl::StrContains(content, kPemBegin) ? std::string(content) : SavedText(content);
  for (const std::string& block : PemBlocks(text, "PRIVATE KEY")) {
    if (absl::StatusOr<KeyPtr> key = ParseKey(block); key.ok()) keys.push_back(*std::move(key));
  }
  const bool is_found = absl::c_any_of(keys, [this](const KeyPtr& key) {
    return key != nullptr && absl::c_any_of(certificates_, [&key](const std::string& pem) {
             const absl::StatusOr<X509Ptr> certificate = ParseCertificate(pem);
             return certificate.ok() && X509_check_private_key(certificate->get(), key.get()) == 1;
           });
  });
  ERR_clear_error();
  return is_found;
}

bool CaKeyFinder::IsInArchive(int fd) const {
  ArchiveReader reader(fd);
  bool is_found = false;
  std::size_t searched = 0;
  const auto search_member = [&](const ArchiveMember& member) {
    if (member.type != ArchiveMember::Type::kFile) return absl::OkStatus();
    std::string content;
    const auto take = [&](absl::string_view piece) {
      content.append(piece.data(), piece.size());
      searched += piece.size();
      return searched < kMaxSearchedBytes ? absl::OkStatus() : absl::CancelledError();
    };
    const absl::Status read = reader.ReadContent(take, [](uint64_t) { return absl::OkStatus(); });
    is_found = IsIn(content);
    return is_found ? absl::CancelledError() : read;
  };
  // Most files are no archives, which is an error to the reader.
  reader.ForEachMember(search_member).IgnoreError();
  return is_found;
}

bool CaKeyFinder::IsInFile(const std::string& path) const {
  const absl::StatusOr<UniqueFd> file = OpenRegularFile(path);
  return file.ok() && (IsIn(ReadWithoutGzip(path)) || IsInArchive(file->get()));
}

}  // namespace jettyfleet
