// Tables that tie each key of a YAML map to a field of the message that the map becomes. One row reads the key, checks
// its type and writes it back. What the values may be is FindProblem's.
#ifndef JETTYFLEET_COMMON_DESCRIPTION_YAML_FIELDS_H_
#define JETTYFLEET_COMMON_DESCRIPTION_YAML_FIELDS_H_

#include <google/protobuf/message.h>
#include <yaml-cpp/emitter.h>

#include <string>

#include "absl/types/span.h"
#include "common/description/yaml_reader.h"

namespace jettyfleet {

// The word that stands for a value of an enumeration.
struct YamlWord {
  const char* word;
  int value;
};

struct YamlKey {
  const char* key;
  // The value where the key is not given, as it would stand in the file; it is always written out. "": then the field
  // stays unset, and is written only where it is set. nullptr: the key must be given.
  const char* usual = "";
  // The field's name, where that is not the key's.
  const char* field = nullptr;
  absl::Span<const YamlWord> words = {};
  // The keys of a map, or of each map in a list. With `words` as well, `read` accepts either a word or a map.
  absl::Span<const YamlKey> keys = {};
  // The map's keys are fields of the same message as the keys around it.
  bool same_message = false;
  // The row is no key itself: `keys` stand among the keys around it.
  bool inlined = false;
  // The key is not accepted here although people will try it. This says what to write instead.
  const char* refused = nullptr;
  // Written in one line.
  bool flow = false;
  // Text that is easily taken for something else.
  bool quoted = false;
  // Of a number that stands for "not given" as 0: what to do instead of writing 0.
  const char* not_zero = nullptr;
  // Of a map of texts: what stands in it, for messages.
  const char* entries = nullptr;
  // An older key for the same, which must not be given as well. Its own row stands before this one.
  const char* older = nullptr;
  // An empty list or map, or a key without a value, means the same as no key. This is only for keys whose absence means
  // "none", and never where it means "all" or a default.
  bool may_be_empty = false;
  // This says what to do instead of writing an empty list or map.
  const char* if_empty = nullptr;
  // People do not think of this duration in seconds, so a bare number is refused.
  bool needs_unit = false;
  // The text goes to or comes from the application, so it may look like a template variable.
  bool verbatim = false;
  // The text is prose, a query or a pattern, in which a template variable may be meant literally.
  bool free_text = false;
  // `read` reads these keys of the surrounding map into the row's field. The JSON Schema lists them in place of the
  // row.
  absl::Span<const YamlKey> group = {};
  // For what no row can say. `read` gets what is given under the key; `emit` is always called, and writes the key, too.
  void (*read)(YamlFile& file, const YamlMap& map, const YamlNode& node, google::protobuf::Message* message) = nullptr;
  void (*emit)(YAML::Emitter& out, const google::protobuf::Message& message) = nullptr;
};

// `read` of a key that another row, or its caller, has read.
inline void ReadElsewhere(YamlFile&, const YamlMap&, const YamlNode&, google::protobuf::Message*) {}

// Returns the field of `message` that the row stands for.
const google::protobuf::FieldDescriptor& FieldOf(const YamlKey& key, const google::protobuf::Descriptor& message);

// A field of milliseconds is a duration to whoever writes the file.
bool IsMilliseconds(const google::protobuf::FieldDescriptor& field);

// Errors go to the file.
void ReadKeys(YamlFile& file, const YamlNode& node, const std::string& path, absl::Span<const YamlKey> keys,
              google::protobuf::Message* message);

// The same of a map whose keys are known already.
void ReadKeysOf(YamlFile& file, const YamlMap& map, absl::Span<const YamlKey> keys, google::protobuf::Message* message);

// One value as `key` has it, which may not be a list or a map of texts.
void ReadValue(YamlFile& file, const YamlNode& node, const std::string& path, const YamlKey& key,
               google::protobuf::Message* message);

// The keys and their values, into the map that is being written.
void EmitKeys(YAML::Emitter& out, absl::Span<const YamlKey> keys, const google::protobuf::Message& message);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_DESCRIPTION_YAML_FIELDS_H_
