#include "common/description/yaml_fields.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/duration.pb.h>
#include <yaml-cpp/emittermanip.h>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/description/template_variable.h"
#include "common/proto_time.h"
#include "proto/observation.pb.h"

namespace jettyfleet {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

const FieldDescriptor& FieldOf(const YamlKey& key, const Message& message) {
  return jettyfleet::FieldOf(key, *message.GetDescriptor());
}

bool IsAnswer(const FieldDescriptor& field) { return field.enum_type() == v1::Answer_descriptor(); }

bool IsEmptyCollection(const YamlNode& node, const FieldDescriptor& field) {
  const YamlNode::Kind expected = field.is_map() ? YamlNode::Kind::kMap : YamlNode::Kind::kSequence;
  return node.kind == YamlNode::Kind::kNull || (node.kind == expected && node.values.empty());
}

uint32_t ReadMilliseconds(YamlFile& file, const YamlNode& node, const std::string& path, const YamlKey& key) {
  const int64_t milliseconds = absl::ToInt64Milliseconds(ReadDuration(file, node, path, key.needs_unit));
  if (milliseconds <= std::numeric_limits<uint32_t>::max()) return milliseconds;
  file.Fail(node.at, path, "is too long; use at most 49d");
  return 0;
}

int ReadWord(YamlFile& file, const YamlNode& node, const std::string& path, absl::Span<const YamlWord> words) {
  const std::string given = ReadString(file, node, path);
  for (const YamlWord& word : words) {
    if (given == word.word) return word.value;
  }
  file.Fail(
      node.at, path,
      absl::StrCat(QuoteInput(given), " is not a valid value; use one of ",
                   absl::StrJoin(words, ", ", [](std::string* out, const YamlWord& word) { *out += word.word; })));
  return 0;
}

uint32_t ReadCount(YamlFile& file, const YamlNode& node, const std::string& path, const YamlKey& key) {
  const uint32_t number = ReadNumber(file, node, path);
  if (number == 0 && key.not_zero != nullptr) file.Fail(node.at, path, key.not_zero);
  return number;
}

void ReadTextMap(YamlFile& file, const YamlNode& node, const std::string& path, const YamlKey& key, Message* message) {
  file.Note(path, node.at);
  if (IsEmptyCollection(node, FieldOf(key, *message))) {
    return file.Fail(node.at, path,
                     absl::StrCat("is empty; ", key.if_empty == nullptr ? "add an entry" : key.if_empty));
  }
  if (node.kind != YamlNode::Kind::kMap) {
    return file.Fail(node.at, path, absl::StrCat("must be a map of '", key.entries, "' entries"));
  }
  for (std::size_t i = 0; i < node.keys.size(); ++i) {
    const std::string entry_path = absl::StrCat(path, ".", node.keys[i].text);
    file.Note(entry_path, node.keys[i].at);
    Message* const entry = message->GetReflection()->AddMessage(message, &FieldOf(key, *message));
    entry->GetReflection()->SetString(entry, entry->GetDescriptor()->map_key(), ReadString(file, node.keys[i], path));
    entry->GetReflection()->SetString(entry, entry->GetDescriptor()->map_value(),
                                      ReadString(file, node.values[i], entry_path));
  }
}

void ReadList(YamlFile& file, const YamlMap& map, const YamlKey& key, Message* message) {
  const google::protobuf::Reflection& reflection = *message->GetReflection();
  const FieldDescriptor& field = FieldOf(key, *message);
  const std::string path = map.PathOf(key.key);
  for (const YamlNode* const item : map.List(key.key, key.if_empty)) {
    if (field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      const std::string item_path = absl::StrCat(path, "[", reflection.FieldSize(*message, &field), "]");
      ReadKeys(file, *item, item_path, key.keys, reflection.AddMessage(message, &field));
    } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      reflection.AddString(message, &field, (key.free_text ? ReadFreeText : ReadString)(file, *item, path));
    } else {
      reflection.AddUInt32(message, &field, ReadNumber(file, *item, path));
    }
  }
}

// A field that an older key has set already keeps its value.
void SetUsual(YamlFile& file, const YamlKey& key, Message* message) {
  for (const YamlKey& inner : key.same_message ? key.keys : absl::Span<const YamlKey>()) SetUsual(file, inner, message);
  if (key.same_message || key.usual == nullptr || *key.usual == '\0') return;
  if (message->GetReflection()->HasField(*message, &FieldOf(key, *message))) return;
  YamlNode usual;
  usual.kind = YamlNode::Kind::kScalar;
  usual.text = key.usual;
  ReadValue(file, usual, key.key, key, message);
}

bool IsWritten(const YamlKey& key, const Message& message) {
  if (key.same_message) {
    return absl::c_any_of(key.keys, [&message](const YamlKey& inner) { return IsWritten(inner, message); });
  }
  const FieldDescriptor& field = FieldOf(key, message);
  if (field.is_repeated()) return message.GetReflection()->FieldSize(message, &field) > 0;
  return key.usual == nullptr || *key.usual != '\0' || message.GetReflection()->HasField(message, &field);
}

void EmitText(YAML::Emitter& out, const YamlKey& key, const std::string& text) {
  if (key.quoted) out << YAML::DoubleQuoted;
  out << (key.verbatim ? text : EscapeTemplateVariables(text));
}

void EmitMap(YAML::Emitter& out, const YamlKey& key, const Message& message) {
  if (key.flow) out << YAML::Flow;
  out << YAML::BeginMap;
  EmitKeys(out, key.keys, message);
  out << YAML::EndMap;
}

// Sorted: a protobuf map has no order of its own.
void EmitTextMap(YAML::Emitter& out, const FieldDescriptor& field, const Message& message) {
  std::map<std::string, std::string> sorted;
  for (int i = 0; i < message.GetReflection()->FieldSize(message, &field); ++i) {
    const Message& entry = message.GetReflection()->GetRepeatedMessage(message, &field, i);
    sorted[entry.GetReflection()->GetString(entry, entry.GetDescriptor()->map_key())] =
        entry.GetReflection()->GetString(entry, entry.GetDescriptor()->map_value());
  }
  out << YAML::BeginMap;
  for (const auto& [name, value] : sorted) out << YAML::Key << name << YAML::Value << EscapeTemplateVariables(value);
  out << YAML::EndMap;
}

void EmitList(YAML::Emitter& out, const YamlKey& key, const FieldDescriptor& field, const Message& message) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  const bool maps = field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE;
  if (key.flow && !maps) out << YAML::Flow;
  out << YAML::BeginSeq;
  for (int i = 0; i < reflection.FieldSize(message, &field); ++i) {
    if (maps) {
      EmitMap(out, key, reflection.GetRepeatedMessage(message, &field, i));
    } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      EmitText(out, key, reflection.GetRepeatedString(message, &field, i));
    } else {
      out << reflection.GetRepeatedUInt32(message, &field, i);
    }
  }
  out << YAML::EndSeq;
}

void EmitWord(YAML::Emitter& out, const YamlKey& key, int value) {
  const char* written = "";
  for (const YamlWord& word : key.words) {
    if (word.value == value) written = word.word;
  }
  out << written;
}

void EmitValue(YAML::Emitter& out, const YamlKey& key, const Message& message) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  if (key.same_message) return EmitMap(out, key, message);
  const FieldDescriptor& field = FieldOf(key, message);
  if (field.is_map()) return EmitTextMap(out, field, message);
  if (field.is_repeated()) return EmitList(out, key, field, message);
  if (field.cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
    EmitText(out, key, reflection.GetString(message, &field));
  } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_BOOL) {
    out << reflection.GetBool(message, &field);
  } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_ENUM && IsAnswer(field)) {
    out << (reflection.GetEnumValue(message, &field) == v1::ANSWER_YES);
  } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_ENUM) {
    EmitWord(out, key, reflection.GetEnumValue(message, &field));
  } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_UINT32 && IsMilliseconds(field)) {
    out << FormatShortDuration(absl::Milliseconds(reflection.GetUInt32(message, &field)));
  } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_UINT32) {
    out << reflection.GetUInt32(message, &field);
  } else if (field.message_type() == google::protobuf::Duration::descriptor()) {
    google::protobuf::Duration duration;
    duration.CopyFrom(reflection.GetMessage(message, &field));
    out << FormatShortDuration(FromProto(duration));
  } else {
    EmitMap(out, key, reflection.GetMessage(message, &field));
  }
}

// Adds the names that a map accepts to `names`, and fails if `node` has a refused key.
void CollectNames(YamlFile& file, const YamlNode& node, const std::string& path, absl::Span<const YamlKey> keys,
                  std::vector<absl::string_view>* names) {
  for (const YamlKey& key : keys) {
    if (key.inlined) {
      CollectNames(file, node, path, key.keys, names);
    } else if (key.refused == nullptr) {
      names->push_back(key.key);
    } else if (const YamlNode* const given = node.Find(key.key)) {
      file.Fail(given->at, absl::StrCat(path, ".", key.key), key.refused);
    }
  }
}

}  // namespace

const FieldDescriptor& FieldOf(const YamlKey& key, const google::protobuf::Descriptor& message) {
  return *message.FindFieldByName(key.field == nullptr ? key.key : key.field);
}

bool IsMilliseconds(const FieldDescriptor& field) { return absl::EndsWith(field.name(), "_ms"); }

void ReadValue(YamlFile& file, const YamlNode& node, const std::string& path, const YamlKey& key, Message* message) {
  const google::protobuf::Reflection& reflection = *message->GetReflection();
  const FieldDescriptor& field = FieldOf(key, *message);
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      if (key.verbatim) return reflection.SetString(message, &field, ReadVerbatimString(file, node, path));
      return reflection.SetString(message, &field, (key.free_text ? ReadFreeText : ReadString)(file, node, path));
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection.SetBool(message, &field, ReadBool(file, node, path));
    case FieldDescriptor::CPPTYPE_ENUM:
      if (!IsAnswer(field)) return reflection.SetEnumValue(message, &field, ReadWord(file, node, path, key.words));
      return reflection.SetEnumValue(message, &field, ReadBool(file, node, path) ? v1::ANSWER_YES : v1::ANSWER_NO);
    case FieldDescriptor::CPPTYPE_UINT32:
      if (!IsMilliseconds(field)) return reflection.SetUInt32(message, &field, ReadCount(file, node, path, key));
      return reflection.SetUInt32(message, &field, ReadMilliseconds(file, node, path, key));
    default:
      break;
  }
  if (field.message_type() != google::protobuf::Duration::descriptor()) {
    return ReadKeys(file, node, path, key.keys, reflection.MutableMessage(message, &field));
  }
  reflection.MutableMessage(message, &field)->CopyFrom(ToProto(ReadDuration(file, node, path, key.needs_unit)));
}

void ReadKeys(YamlFile& file, const YamlNode& node, const std::string& path, absl::Span<const YamlKey> keys,
              Message* message) {
  std::vector<absl::string_view> names;
  CollectNames(file, node, path, keys, &names);
  ReadKeysOf(file, YamlMap(file, node, path, names), keys, message);
}

void ReadKeysOf(YamlFile& file, const YamlMap& map, absl::Span<const YamlKey> keys, Message* message) {
  for (const YamlKey& key : keys) {
    if (key.refused != nullptr) continue;
    const YamlNode* const given = key.usual == nullptr ? map.Require(key.key) : map.Find(key.key);
    if (key.inlined) {
      ReadKeysOf(
          file, map, key.keys,
          key.same_message ? message : message->GetReflection()->MutableMessage(message, &FieldOf(key, *message)));
    } else if (key.read != nullptr) {
      if (given != nullptr) key.read(file, map, *given, message);
    } else if (given == nullptr || (key.may_be_empty && IsEmptyCollection(*given, FieldOf(key, *message)))) {
      SetUsual(file, key, message);
    } else if (key.same_message) {
      ReadKeys(file, *given, map.PathOf(key.key), key.keys, message);
    } else if (FieldOf(key, *message).is_map()) {
      ReadTextMap(file, *given, map.PathOf(key.key), key, message);
    } else if (FieldOf(key, *message).is_repeated()) {
      ReadList(file, map, key, message);
    } else if (key.older != nullptr && message->GetReflection()->HasField(*message, &FieldOf(key, *message))) {
      file.Fail(given->at, map.PathOf(key.key),
                absl::StrCat("means the same as ", key.older, ", which is also set; remove ", key.older));
    } else {
      ReadValue(file, *given, map.PathOf(key.key), key, message);
    }
  }
}

void EmitKeys(YAML::Emitter& out, absl::Span<const YamlKey> keys, const Message& message) {
  for (const YamlKey& key : keys) {
    if (key.emit != nullptr) key.emit(out, message);
    if (key.inlined) {
      EmitKeys(out, key.keys,
               key.same_message ? message : message.GetReflection()->GetMessage(message, &FieldOf(key, message)));
      continue;
    }
    if (key.read != nullptr || key.refused != nullptr || !IsWritten(key, message)) continue;
    out << YAML::Key << key.key << YAML::Value;
    EmitValue(out, key, message);
  }
}

}  // namespace jettyfleet
