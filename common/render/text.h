// Small pieces of text that every view is made of. Pure.
#ifndef JETTYFLEET_COMMON_RENDER_TEXT_H_
#define JETTYFLEET_COMMON_RENDER_TEXT_H_

#include <google/protobuf/duration.pb.h>
#include <google/protobuf/timestamp.pb.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// What a piece of text is, for terminals that show colours.
enum class Tone { kPlain, kGood, kBad, kUnknown, kFaint };

struct Cell {
  std::string text;
  Tone tone = Tone::kPlain;
  std::string link;  // for pages that have it; empty: none
};

// Before each line that belongs to a heading.
constexpr char kIndent[] = "  ";

// A number of failures or the like: bad where there are any.
Cell BadCount(uint64_t count);

// What came from elsewhere may hold escape sequences; every control character becomes '?'.
std::string Harmless(absl::string_view text);

std::string Paint(absl::string_view text, Tone tone, bool colour);
inline std::string Paint(const Cell& cell, bool colour) { return Paint(cell.text, cell.tone, colour); }

// Columns on a terminal: characters and not bytes.
std::size_t DisplayWidth(absl::string_view text);

// "yes", "NO", "unknown".
Cell AnswerCell(v1::Answer answer);

// "-" when it was not measured, else "250ms", "2.3s", "1m12s", "2h03m".
std::string SpanText(absl::Duration span);
std::string SpanText(bool measured, const google::protobuf::Duration& span);

// Of a certificate that ends soon, by `now`: "certificate ends 2026-12-30 08:00:00Z", or ended; else empty.
std::string CertificateNote(const google::protobuf::Timestamp& ends_at, absl::Time now);

// "1.2ms" from microseconds; "-" for 0, which is no measurement.
std::string LatencyText(uint32_t microseconds);

// "2026-11-23 12:00:01Z", "12:00:01Z"; "unknown" when it is not set.
std::string DateTimeText(const google::protobuf::Timestamp& time);
std::string TimeOfDayText(const google::protobuf::Timestamp& time);

// "1 node", "3 nodes": with its number, in the plural where it is not one.
std::string Count(uint64_t number, absl::string_view noun);

// Maintenance tasks in words.

// What the host does now: "running os-update", "rebooting". Empty: its task is over, or it has none.
std::string TaskPhaseText(const v1::MaintenanceFact& task);

// How it came out: "os-update done, rebooted (3m10s out of the cluster)". Empty while it is under way.
std::string TaskResultText(const v1::MaintenanceFact& task);

// Aligned columns of text.

enum class Align { kLeft, kRight };

struct Column {
  std::string title;
  Align align = Align::kLeft;
};

// A value. Columns are as wide as their widest cell, two spaces apart; lines have no trailing spaces. Cells are made
// harmless; an empty one prints as nothing.
class Table {
 public:
  explicit Table(std::vector<Column> columns);

  // One cell per column.
  void AddRow(std::vector<Cell> cells);
  bool empty() const { return rows_.empty(); }
  const std::vector<Column>& columns() const { return columns_; }
  const std::vector<std::vector<Cell>>& rows() const { return rows_; }

  // Every line begins with `indent` and ends with a line break.
  std::string Render(bool colour, absl::string_view indent = "") const;

 private:
  std::string Line(const std::vector<Cell>& cells, bool colour, absl::string_view indent) const;

  std::vector<Column> columns_;
  std::vector<std::size_t> widths_;
  std::vector<std::vector<Cell>> rows_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RENDER_TEXT_H_
