#include "lib/http/gzip_decoder.h"

#include <array>

namespace skerry::http {

GzipDecoder::GzipDecoder(bool accepts_zlib)
    : inflater_(accepts_zlib ? archive::Format::kGzipOrZlib : archive::Format::kGzip) {}

Status GzipDecoder::feed(std::string_view bytes, const Sink& sink) {
  std::array<char, 16 << 10> buffer{};
  for (bool has_more_output = false; !bytes.empty() || has_more_output;) {
    if (complete()) inflater_.reset();  // another member follows
    const Result<std::string_view> output = inflater_.inflate(bytes, buffer);
    if (!output) return Error(Reason::kBadRequest, "malformed gzip body");
    if (!output->empty()) TRY(sink(*output));
    has_more_output = !complete() && output->size() == buffer.size();
  }
  return {};
}

}  // namespace skerry::http
