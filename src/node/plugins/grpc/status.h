// gRPC's status codes as Errors, in the words of its Go library: "rpc error: code = NotFound desc = ...".
#pragma once

#include <string_view>

#include "lib/base/error.h"

namespace skerry::grpc {

enum class Code {
  kOk,
  kCanceled,
  kUnknown,
  kInvalidArgument,
  kDeadlineExceeded,
  kNotFound,
  kAlreadyExists,
  kPermissionDenied,
  kResourceExhausted,
  kFailedPrecondition,
  kAborted,
  kOutOfRange,
  kUnimplemented,
  kInternal,
  kUnavailable,
  kDataLoss,
  kUnauthenticated,
};

Error error(Code code, std::string_view description);
Code code_of(const Error& error);  // kUnknown for an Error that was made otherwise

}  // namespace skerry::grpc
