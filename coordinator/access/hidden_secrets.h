// Hides the secrets of described requests in whatever the coordinator answers. Everything here is pure.
#ifndef JETTYFLEET_COORDINATOR_ACCESS_HIDDEN_SECRETS_H_
#define JETTYFLEET_COORDINATOR_ACCESS_HIDDEN_SECRETS_H_

#include <google/protobuf/message.h>

#include <string>

#include "absl/functional/function_ref.h"

namespace jettyfleet {

// Hides them in every body and header of a request within `message`, and in every text that quotes a query. A part
// stays as it is if `may_see` returns true for its cluster, which is empty for a part that belongs to none.
void HideSecretsIn(google::protobuf::Message* message, absl::FunctionRef<bool(const std::string& cluster)> may_see);

// Returns true if a secret in `message` has been hidden, so that the message must not be taken for the original.
bool HasHiddenSecret(const google::protobuf::Message& message);

inline constexpr char kHiddenSecretProblem[] =
    "a request has *** in place of a secret, as 'describe' shows it to those who may not apply it; write ${secret} and "
    "set 'credentials', or run 'describe' yourself";

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ACCESS_HIDDEN_SECRETS_H_
