#include "lib/base/result.h"

#include <cstdio>
#include <cstdlib>

namespace skerry::detail {

HeldError::HeldError(Error&& error) : error_(new Error(std::move(error))) {}
HeldError::HeldError(const Error& error) : error_(copy(error)) {}
Error* HeldError::copy(const Error& error) { return new Error(error); }
void HeldError::destroy(Error* error) noexcept { delete error; }

void misread_result(const char* what) noexcept {
  std::fprintf(stderr, "a Result was asked for the %s that it does not have\n", what);
  std::abort();
}

}  // namespace skerry::detail
