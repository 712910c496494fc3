// Whether this is a build with a sanitizer of addresses or threads (`make asan`, `make tsan`, `make fuzz`: all by
// clang).
#pragma once

#ifdef __has_feature
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define SKERRY_SANITIZED
#endif
#endif

namespace skerry {

#ifdef SKERRY_SANITIZED
inline constexpr bool kSanitized = true;
#else
inline constexpr bool kSanitized = false;
#endif

}  // namespace skerry
