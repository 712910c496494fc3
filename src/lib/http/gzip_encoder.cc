#include "lib/http/gzip_encoder.h"

#include "lib/base/strings.h"

namespace skerry::http {

bool accepts_gzip(const Headers& headers) {
  for (std::string_view token : headers.tokens("Accept-Encoding")) {
    std::string_view coding = trim(token.substr(0, token.find(';')));
    if (!equal_ignoring_case(coding, "gzip")) continue;
    size_t q = token.find("q=");
    return q == std::string_view::npos || token.substr(q).find_first_of("123456789") != std::string_view::npos;
  }
  return false;
}

std::string GzipEncoder::compress(std::span<const Bytes> parts, bool last) {
  std::string out;
  for (const Bytes& part : parts) deflater_.deflate(*part, archive::Flush::kNone, out);
  if (last) deflater_.deflate({}, archive::Flush::kFinish, out);
  return out;
}

}  // namespace skerry::http
