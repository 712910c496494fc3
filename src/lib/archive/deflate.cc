#include "lib/archive/deflate.h"

#include <zlib.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cassert>
#include <new>

namespace skerry::archive {
namespace {

// zlib takes the format as an offset to the window size.
int with_format(int window_bits, Format format) {
  return window_bits + (format == Format::kGzip ? 16 : format == Format::kGzipOrZlib ? 32 : 0);
}

Bytef* zlib_bytes(std::string_view bytes) { return reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data())); }

void set_input(z_stream& stream, std::string_view input) {
  stream.next_in = zlib_bytes(input);
  stream.avail_in = static_cast<uInt>(input.size());
  assert(stream.avail_in == input.size());
}

void set_output(z_stream& stream, std::span<char> buffer) {
  stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
  stream.avail_out = static_cast<uInt>(buffer.size());
}

}  // namespace

Deflater::Deflater(const DeflateOptions& options) : stream_(std::make_unique<z_stream>()) {
  const int code =
      deflateInit2(stream_.get(), options.level, Z_DEFLATED, with_format(options.window_bits, options.format),
                   options.memory_level, Z_DEFAULT_STRATEGY);
  if (code == Z_MEM_ERROR) throw std::bad_alloc();
  assert(code == Z_OK);
  if (!options.dictionary.empty())
    deflateSetDictionary(stream_.get(), zlib_bytes(options.dictionary), static_cast<uInt>(options.dictionary.size()));
}

Deflater::~Deflater() { deflateEnd(stream_.get()); }

void Deflater::deflate(std::string_view input, Flush flush, std::string& output) {
  const int mode = flush == Flush::kFinish ? Z_FINISH : flush == Flush::kSync ? Z_SYNC_FLUSH : Z_NO_FLUSH;
  set_input(*stream_, input);
  std::array<char, 16 << 10> buffer;
  do {
    set_output(*stream_, buffer);
    ::deflate(stream_.get(), mode);
    output.append(buffer.data(), buffer.size() - stream_->avail_out);
  } while (stream_->avail_out == 0);
  assert(stream_->avail_in == 0);
}

Inflater::Inflater(Format format, std::string_view dictionary)
    : stream_(std::make_unique<z_stream>()), dictionary_(dictionary) {
  if (inflateInit2(stream_.get(), with_format(MAX_WBITS, format)) != Z_OK) throw std::bad_alloc();
}

Inflater::~Inflater() { inflateEnd(stream_.get()); }

Result<std::string_view> Inflater::inflate(std::string_view& input, std::span<char> buffer) {
  set_input(*stream_, input);
  set_output(*stream_, buffer);
  int code = ::inflate(stream_.get(), Z_NO_FLUSH);
  if (code == Z_NEED_DICT && !dictionary_.empty() &&
      inflateSetDictionary(stream_.get(), zlib_bytes(dictionary_), static_cast<uInt>(dictionary_.size())) == Z_OK)
    code = ::inflate(stream_.get(), Z_NO_FLUSH);
  input.remove_prefix(input.size() - stream_->avail_in);
  finished_ = code == Z_STREAM_END;
  // Z_BUF_ERROR only means that more input is needed.
  if (code != Z_OK && code != Z_BUF_ERROR && !finished_) {
    const std::string cause = stream_->msg != nullptr ? stream_->msg : zError(code);
    return Error(Reason::kInvalid, "the compressed data is damaged: " + cause);
  }
  return std::string_view(buffer.data(), buffer.size() - stream_->avail_out);
}

void Inflater::reset() {
  inflateReset(stream_.get());
  finished_ = false;
}

std::string compress(std::string_view content, Format format) {
  constexpr size_t kLookahead = 262;  // the part of the window that zlib cannot use for matches
  const int window_bits = std::clamp(static_cast<int>(std::bit_width(content.size() + kLookahead)), 10, MAX_WBITS);
  Deflater deflater({.format = format, .level = 6, .window_bits = window_bits, .memory_level = window_bits - 7});
  std::string output;
  deflater.deflate(content, Flush::kFinish, output);
  return output;
}

Result<std::string> decompress(const std::function<std::string_view()>& more, size_t max_bytes, size_t* unused) {
  Inflater inflater(Format::kZlib);
  std::string output;
  std::string_view input;
  std::array<char, 8 << 10> buffer;
  while (!inflater.finished()) {
    if (input.empty()) input = more();
    if (input.empty()) return Error(Reason::kInvalid, "the compressed data is cut short");
    output += TRY(inflater.inflate(input, buffer));
    if (output.size() > max_bytes)
      return Error(Reason::kInvalid,
                   "the compressed data expands to more than " + std::to_string(max_bytes) + " bytes");
  }
  if (unused != nullptr) *unused = input.size();
  return output;
}

}  // namespace skerry::archive
