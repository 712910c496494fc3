// The error of a failed bind(), with a cause that callers can test for.
#pragma once

#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>

#include "lib/base/result.h"

namespace skerry {

inline constexpr char kAddressNotAvailable[] = "AddressNotAvailable";

inline Error bind_error(std::string_view what, int err, const std::string& address) {
  Error error = errno_error(what, err);
  if (err != EADDRNOTAVAIL) return error;
  auto details = std::make_shared<ErrorDetails>();
  details->causes.push_back({kAddressNotAvailable, error.message, address});
  error.details = std::move(details);
  return error;
}

// Whether `error` arose because this machine does not have `address`.
inline bool is_address_unavailable(const Error& error, const std::string& address) {
  return error.details && std::ranges::any_of(error.details->causes, [&](const ErrorCause& cause) {
           return cause.reason == kAddressNotAvailable && cause.field == address;
         });
}

}  // namespace skerry
