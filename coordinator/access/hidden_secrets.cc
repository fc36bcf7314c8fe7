#include "coordinator/access/hidden_secrets.h"

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <cstring>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "common/secrets/request_secrets.h"

namespace jettyfleet {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// Gets a text, a function that hides the secrets of that kind of text, and the cluster that the text belongs to.
using Hider = absl::FunctionRef<std::string(absl::string_view)>;
using TextEditor = absl::FunctionRef<std::string(const std::string& text, Hider hide, const std::string& cluster)>;

std::string TextField(const Message& message, const char* name) {
  const FieldDescriptor* const field = message.GetDescriptor()->FindFieldByName(name);
  const bool is_text = field != nullptr && field->type() == FieldDescriptor::TYPE_STRING && !field->is_repeated();
  return is_text ? message.GetReflection()->GetString(message, field) : "";
}

void EditTextField(Message* message, const FieldDescriptor* field, const std::string& cluster, TextEditor edit) {
  const Reflection& reflection = *message->GetReflection();
  const bool is_header = field->name() == "value" && absl::EndsWith(message->GetDescriptor()->name(), "HeadersEntry");
  const auto hide = [&](absl::string_view text) {
    if (is_header) return HideSecretsInHeader(TextField(*message, "key"), text);
    return field->name() == "data" ? HideSecretsInBody(text) : HideSecretsInQueries(text);
  };
  if (!field->is_repeated()) {
    return reflection.SetString(message, field, edit(reflection.GetString(*message, field), hide, cluster));
  }
  for (int i = 0; i < reflection.FieldSize(*message, field); ++i) {
    reflection.SetRepeatedString(message, field, i,
                                 edit(reflection.GetRepeatedString(*message, field, i), hide, cluster));
  }
}

void EditTexts(Message* message, std::string cluster, TextEditor edit) {
  if (std::string own = TextField(*message, "cluster"); !own.empty()) cluster = std::move(own);
  const Reflection& reflection = *message->GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(*message, &fields);
  for (const FieldDescriptor* const field : fields) {
    if (field->type() == FieldDescriptor::TYPE_STRING) EditTextField(message, field, cluster, edit);
    if (field->type() != FieldDescriptor::TYPE_MESSAGE) continue;
    if (!field->is_repeated()) {
      EditTexts(reflection.MutableMessage(message, field), cluster, edit);
      continue;
    }
    for (int i = 0; i < reflection.FieldSize(*message, field); ++i) {
      EditTexts(reflection.MutableRepeatedMessage(message, field, i), cluster, edit);
    }
  }
}

}  // namespace

void HideSecretsIn(Message* message, absl::FunctionRef<bool(const std::string& cluster)> may_see) {
  EditTexts(message, "", [may_see](const std::string& text, Hider hide, const std::string& cluster) {
    std::string hidden = hide(text);
    return hidden == text || may_see(cluster) ? text : hidden;
  });
}

bool HasHiddenSecret(const Message& message) {
  const std::unique_ptr<Message> copy(message.New());
  copy->CopyFrom(message);
  bool has_one = false;
  EditTexts(copy.get(), "", [&has_one](const std::string& text, Hider hide, const std::string& /*cluster*/) {
    // The stars stand where a secret does if a word in their place would be hidden.
    constexpr char kWord[] = "jettyfleetword";
    for (std::size_t at = text.find(kHiddenSecret); at != text.npos; at = text.find(kHiddenSecret, at + 1)) {
      has_one =
          has_one || !absl::StrContains(hide(std::string(text).replace(at, std::strlen(kHiddenSecret), kWord)), kWord);
    }
    return text;
  });
  return has_one;
}

}  // namespace jettyfleet
