#include "coordinator/backup/ca_key.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <zlib.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "common/archive/archive_reader.h"
#include "common/file.h"
#include "common/pki/certificate.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxSearchedBytes = 64 << 20;
constexpr std::size_t kMaxPemBlockBytes = 16 << 10;
constexpr absl::string_view kPemBegin = "-----BEGIN ";
constexpr char kDerSequence = 0x30;
// PEM is the first layer, and a Kubernetes secret or a bundle adds a second.
constexpr int kBase64Layers = 2;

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

// Returns the Base64 digits of the text without indentation, quotes, escaped line ends and the zeros of UTF-16. The
// result has digits appended, so that its last real digit is in a complete group.
std::string Base64DigitsOf(absl::string_view text) {
  std::string digits;
  bool is_escaped = false;
  for (const char c : text) {
    const bool is_line_end = is_escaped && (c == 'n' || c == 'r');
    if (!is_line_end && (absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '+' || c == '/')) digits += c;
    is_escaped = c == '\\';
  }
  return digits + "AAA";
}

// Returns the content of all zlib streams in `bytes`, which is how git stores files, singly or in packs.
std::string InflateZlibStreams(absl::string_view bytes) {
  constexpr char kZlibMethod = 0x78;
  std::string content;
  std::string piece(64 << 10, '\0');
  z_stream stream = {};
  if (inflateInit(&stream) != Z_OK) return content;
  for (std::size_t at = bytes.find(kZlibMethod); at != absl::string_view::npos && content.size() < kMaxSearchedBytes;) {
    inflateReset(&stream);
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data() + at));
    stream.avail_in = static_cast<uInt>(bytes.size() - at);
    int code = Z_OK;
    while (code == Z_OK && content.size() < kMaxSearchedBytes) {
      stream.next_out = reinterpret_cast<Bytef*>(piece.data());
      stream.avail_out = static_cast<uInt>(piece.size());
      code = inflate(&stream, Z_NO_FLUSH);
      content.append(piece, 0, piece.size() - stream.avail_out);
    }
    at = bytes.find(kZlibMethod, at + (code == Z_STREAM_END ? stream.total_in : 1));
  }
  inflateEnd(&stream);
  return content;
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

bool CaKeyFinder::HasDerKey(absl::string_view bytes) const {
  // Every form of a private key is a sequence whose first element is its version, an integer of one byte.
  for (std::size_t at = bytes.find("\x02\x01"); at != absl::string_view::npos; at = bytes.find("\x02\x01", at + 1)) {
    for (std::size_t header_bytes = 2; header_bytes <= std::min<std::size_t>(4, at); ++header_bytes) {
      const absl::string_view candidate = bytes.substr(at - header_bytes, kMaxPemBlockBytes);
      if (candidate.front() != kDerSequence) continue;
      const auto* der = reinterpret_cast<const unsigned char*>(candidate.data());
      const KeyPtr key(d2i_AutoPrivateKey(nullptr, &der, static_cast<long>(candidate.size())));
      const bool is_found = key != nullptr && absl::c_any_of(certificates_, [&key](const std::string& pem) {
                              const absl::StatusOr<X509Ptr> certificate = ParseCertificate(pem);
                              return certificate.ok() && X509_check_private_key(certificate->get(), key.get()) == 1;
                            });
      ERR_clear_error();
      if (is_found) return true;
    }
  }
  return false;
}

bool CaKeyFinder::HasKey(absl::string_view bytes, int base64_layers) const {
  if (HasDerKey(bytes)) return true;
  if (base64_layers == 0) return false;
  const std::string digits = Base64DigitsOf(bytes);
  // The text before the key decides where its groups of four digits begin.
  for (std::size_t start = 0; start < 4 && start < digits.size(); ++start) {
    const absl::string_view groups = absl::string_view(digits).substr(start, (digits.size() - start) / 4 * 4);
    std::string decoded;
    if (absl::Base64Unescape(groups, &decoded) && HasKey(decoded, base64_layers - 1)) return true;
  }
  return false;
}

bool CaKeyFinder::IsIn(absl::string_view content) const {
  return HasKey(content, kBase64Layers) || HasKey(InflateZlibStreams(content), kBase64Layers);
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
