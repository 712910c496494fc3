#include "lib/http/gzip_encoder.h"

#include <igzip_lib.h>

#include <array>
#include <cassert>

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

std::string gzip_member(std::string_view text) {
  constexpr size_t kFrameBytes = 512;  // It covers the header and the trailer. A stored block of 64 kB adds 5 bytes.
  std::string out(text.size() + text.size() / 1024 + kFrameBytes, '\0');
  const auto stream = std::make_unique<isal_zstream>();
  isal_deflate_stateless_init(stream.get());
  stream->gzip_flag = IGZIP_GZIP;
  stream->level = 1;
  stream->next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  stream->avail_in = static_cast<uint32_t>(text.size());
  stream->next_out = reinterpret_cast<uint8_t*>(out.data());
  stream->avail_out = static_cast<uint32_t>(out.size());
  const int code = isal_deflate_stateless(stream.get());
  assert(code == COMP_OK && stream->total_in == text.size());
  return out.substr(0, stream->total_out);
}

struct GzipEncoder::State {
  isal_zstream stream;
  alignas(16) std::array<uint8_t, size_t{ISAL_DEF_LVL1_MEDIUM}> tokens;
  std::array<char, 32 << 10> output;
};

GzipEncoder::GzipEncoder() : state_(std::make_unique<State>()) {
  static_assert(sizeof(State) <= kMemoryBytes);
  isal_zstream& stream = state_->stream;
  isal_deflate_init(&stream);
  stream.gzip_flag = IGZIP_GZIP;
  stream.level = 1;
  stream.level_buf = state_->tokens.data();
  stream.level_buf_size = state_->tokens.size();
}

GzipEncoder::~GzipEncoder() = default;

void GzipEncoder::deflate(std::string_view input, std::string& out) {
  isal_zstream& stream = state_->stream;
  stream.next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(input.data()));
  stream.avail_in = static_cast<uint32_t>(input.size());
  assert(stream.avail_in == input.size());
  do {
    stream.next_out = reinterpret_cast<uint8_t*>(state_->output.data());
    stream.avail_out = state_->output.size();
    const int code = isal_deflate(&stream);
    assert(code == COMP_OK);
    out.append(state_->output.data(), state_->output.size() - stream.avail_out);
  } while (stream.avail_in > 0 || stream.avail_out == 0);
}

std::string GzipEncoder::compress(std::span<const Bytes> parts, bool last) {
  constexpr size_t kBatchBytes = 64 << 10;  // ISA-L copies its whole window in each call.
  std::string out, batch;
  for (const Bytes& part : parts) {
    const bool is_large = part->size() >= kBatchBytes;
    if (!is_large && batch.append(*part).size() < kBatchBytes) continue;
    if (!batch.empty()) deflate(batch, out);
    batch.clear();
    if (is_large) deflate(*part, out);
  }
  state_->stream.end_of_stream = last ? 1 : 0;
  if (last || !batch.empty()) deflate(batch, out);
  return out;
}

}  // namespace skerry::http
