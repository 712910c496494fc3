// iconv between ASCII and UTF-8. Skerry runs in the C locale, so libarchive asks for nothing else. Like glibc's, it
// fails at a byte that is not ASCII, and libarchive then keeps the file name's bytes.
#include <strings.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <initializer_list>

namespace skerry::libc {
namespace {

bool is_superset_of_ascii(const char* charset) {
  for (const char* known : {"ANSI_X3.4-1968", "ASCII", "US-ASCII", "UTF-8"})
    if (::strcasecmp(charset, known) == 0) return true;
  return false;
}

char g_ascii_converter;  // only its address is used

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): these are glibc's names
extern "C" {

void* iconv_open(const char* to, const char* from) {
  if (is_superset_of_ascii(to) && is_superset_of_ascii(from)) return &g_ascii_converter;
  errno = EINVAL;
  return reinterpret_cast<void*>(intptr_t{-1});  // NOLINT(performance-no-int-to-ptr)
}

size_t iconv(void*, char** in, size_t* in_left, char** out, size_t* out_left) {
  if (in == nullptr || *in == nullptr) return 0;
  for (; *in_left > 0; --*in_left, --*out_left) {
    const bool is_ascii = static_cast<unsigned char>(**in) < 0x80;
    if (!is_ascii || *out_left == 0) {
      errno = is_ascii ? E2BIG : EILSEQ;
      return SIZE_MAX;
    }
    *(*out)++ = *(*in)++;
  }
  return 0;
}

int iconv_close(void*) { return 0; }
}
// NOLINTEND(bugprone-reserved-identifier)

}  // namespace skerry::libc
