// What a file, or a directory with all below it, holds: one digest for each file and one over all.
#ifndef JETTYFLEET_AGENT_INSPECT_DIGEST_TREE_DIGEST_H_
#define JETTYFLEET_AGENT_INSPECT_DIGEST_TREE_DIGEST_H_

#include <sys/stat.h>

#include <array>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "agent/inspect/digest/digest_cache.h"
#include "common/sha256.h"
#include "common/unique_fd.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

// What there is below a directory.

struct TreeLimits {
  std::size_t most_files = 200'000;        // directories among them
  std::size_t most_name_bytes = 64 << 20;  // of all paths
  std::size_t most_listed = 2'000;
  int deepest = 64;
  absl::Time until = absl::InfiniteFuture();
  int threads = 2;
};

// A regular file, a symbolic link, or what cannot be digested.
struct FoundFile {
  void SetAbout(const struct stat& about);

  std::string path;  // relative to the root, as it is on disk; empty for the root itself
  uint64_t size = 0;
  absl::Time modified = absl::InfinitePast();
  std::string sha256;  // empty: `unread`, or `error` says why
  std::string error;
  bool unread = false;  // a regular file that the cache does not know
};

// A symbolic link counts by its text and is not followed, but for `root` itself; what is neither file, directory nor
// link is named in an error of its own and not opened. A file that changes while it is read is read again, three times
// at most. Access times are left alone where the reader may. The digest is over names as they are on disk; told are
// those of ShownName. Past a limit of the walk the tree's `error` says which; a file that cannot be read, or for which
// no time was left, has an error that is the tree's as well; the tree's digest is empty then. What was read is in the
// cache, so that the next time gets further. Blocks, for little longer than limits.until where the file system answers;
// any thread. Memory: about 300 bytes and a path for each file, whatever their size.
v1::TreeFact DigestTree(const std::string& root, DigestCache* cache, const TreeLimits& limits = TreeLimits());

// Files and directories opened so that it looks to nobody as if they were used.

// To read, close-on-exec, without waiting for the other end of a pipe; `flags` are openat's, as is errno afterwards.
// Access times are left alone where the reader may ask for that, which only the owner and root may.
UniqueFd OpenQuietly(int directory, const char* path, int flags);

// A file's name as it may be told: bytes that are no UTF-8, which would make a whole message unreadable, and control
// characters, which steer terminals, as \xHH.
std::string ShownName(absl::string_view name);

// The digest of one file after the other; of a large one, one thread reads while another works on what was read before.

// Reads from the file's beginning to its end, in a thread of its own, which ends with this object. `fd` is not owned
// and stays open meanwhile; its position does not move. One thread calls Next.
class ReadAhead {
 public:
  explicit ReadAhead(int fd);
  ~ReadAhead();
  ReadAhead(const ReadAhead&) = delete;
  ReadAhead& operator=(const ReadAhead&) = delete;

  // Valid until the next call. Empty: at the end, or it could not be read: then error() is the errno.
  absl::string_view Next();
  int error() const { return error_; }

 private:
  static constexpr std::size_t kBlock = 512 << 10;
  static constexpr std::size_t kBlocks = 4;
  struct Block {
    std::unique_ptr<char[]> bytes;
    std::size_t length = 0;
    int error = 0;
  };

  void Read();

  const int fd_;
  int error_ = 0;
  std::array<Block, kBlocks> blocks_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t read_ = 0;   // blocks, since the beginning
  std::size_t given_ = 0;  // blocks that Next has given
  std::size_t freed_ = 0;  // blocks that may be overwritten
  bool stopped_ = false;
  std::thread thread_;  // last: it uses the others
};

// One thread's reader of files below `root`, an open directory that is not owned, as is the cache. Sets of each file
// its size, its time and either sha256 or error. A file that changes while it is read is read again, three times at
// most. Past the deadline files are left as they are, and say so.
class FileDigest {
 public:
  FileDigest(int root, absl::Time deadline, DigestCache* cache);

  // Opens it by its path, step by step, so that no symbolic link is followed that came after the walk.
  void Read(FoundFile* file);
  // The same of an open file; its position does not move.
  void ReadOpen(int fd, FoundFile* file);

 private:
  int EnterDirectory(absl::string_view path);
  int ReadOnce(int fd, uint64_t size);
  int ReadHere(int fd);
  int ReadBeside(int fd);

  const int root_;
  const absl::Time deadline_;
  DigestCache* const cache_;
  const std::unique_ptr<char[]> block_;
  Sha256 sha256_;
  // Of the file before: the next one is mostly its neighbour. Closed where that is the root.
  UniqueFd directory_;
  std::string directory_path_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_DIGEST_TREE_DIGEST_H_
