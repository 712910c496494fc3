#include "node/plugins/grpc/status.h"

#include <string>

namespace skerry::grpc {
namespace {

constexpr const char* kCodeNames[] = {
    "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated"};

std::string opening_of(size_t code) { return std::string("rpc error: code = ") + kCodeNames[code] + " desc = "; }

}  // namespace

Error error(Code code, std::string_view description) {
  return internal_error(opening_of(static_cast<size_t>(code)).append(description));
}

Code code_of(const Error& error) {
  for (size_t code = 0; code < std::size(kCodeNames); ++code)
    if (error.message.starts_with(opening_of(code))) return static_cast<Code>(code);
  return Code::kUnknown;
}

}  // namespace skerry::grpc
