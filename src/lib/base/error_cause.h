// Names the cause of an Error more exactly than its Reason does, so that no caller has to search its message.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/error.h"

namespace skerry {

// The peer answered, but its TLS certificate could not be verified.
inline constexpr char kUntrustedCertificate[] = "UntrustedCertificate";

inline Error with_cause(Error error, std::string cause) {
  ErrorDetails details = error.details ? *error.details : ErrorDetails();
  details.causes.push_back({std::move(cause), "", ""});
  error.details = std::make_shared<const ErrorDetails>(std::move(details));
  return error;
}

inline bool has_cause(const Error& error, std::string_view cause) {
  return error.details && std::ranges::count(error.details->causes, cause, &ErrorCause::reason) > 0;
}

}  // namespace skerry
