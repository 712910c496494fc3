#include "node/runtime/decompress.h"

#include <bzlib.h>
#include <lz4frame.h>

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "lib/archive/stream.h"

namespace skerry::runtime {
namespace {

constexpr size_t kDecodedPiece = 128 << 10;

// One stream. decode() consumes input, shrinks `output` to what it has written, and returns whether the stream has
// ended.
class Bzip2Stream {
 public:
  Bzip2Stream() {
    if (BZ2_bzDecompressInit(&stream_, 0, 0) != BZ_OK) throw std::bad_alloc();
  }
  ~Bzip2Stream() { BZ2_bzDecompressEnd(&stream_); }
  Bzip2Stream(const Bzip2Stream&) = delete;
  Bzip2Stream& operator=(const Bzip2Stream&) = delete;

  Result<bool> decode(std::string_view& input, std::span<char>& output) {
    stream_.next_in = const_cast<char*>(input.data());
    stream_.avail_in = static_cast<unsigned>(std::min(input.size(), kDecodedPiece));
    stream_.next_out = output.data();
    stream_.avail_out = static_cast<unsigned>(output.size());
    const int code = BZ2_bzDecompress(&stream_);
    if (code != BZ_OK && code != BZ_STREAM_END) return Error(Reason::kInvalid, "the bzip2 data is corrupt");
    input.remove_prefix(static_cast<size_t>(stream_.next_in - input.data()));
    output = output.first(output.size() - stream_.avail_out);
    return code == BZ_STREAM_END;
  }

 private:
  bz_stream stream_{};
};

class Lz4Stream {
 public:
  Lz4Stream() {
    if (LZ4F_isError(LZ4F_createDecompressionContext(&context_, LZ4F_VERSION)) != 0) throw std::bad_alloc();
  }
  ~Lz4Stream() { LZ4F_freeDecompressionContext(context_); }
  Lz4Stream(const Lz4Stream&) = delete;
  Lz4Stream& operator=(const Lz4Stream&) = delete;

  Result<bool> decode(std::string_view& input, std::span<char>& output) {
    size_t read = input.size(), written = output.size();
    const size_t expected =
        LZ4F_decompress(context_, output.data(), &written, input.empty() ? "" : input.data(), &read, nullptr);
    if (LZ4F_isError(expected) != 0) return Error(Reason::kInvalid, "the LZ4 data is corrupt");
    input.remove_prefix(read);
    output = output.first(written);
    return expected == 0;
  }

 private:
  LZ4F_dctx* context_ = nullptr;
};

template <class Stream>
class StreamsDecoder {
 public:
  explicit StreamsDecoder(ByteSource source) : source_(std::move(source)) {}

  Result<std::string_view> next() {
    for (;;) {
      if (input_.empty() && !has_ended_) {
        input_ = TRY(source_());
        has_ended_ = input_.empty();
      }
      if (!stream_ && has_ended_) return std::string_view();
      if (!stream_) stream_ = std::make_unique<Stream>();
      std::span<char> output(buffer_);
      if (TRY(stream_->decode(input_, output))) stream_.reset();
      if (!output.empty()) return std::string_view(output.data(), output.size());
      if (stream_ && has_ended_) return Error(Reason::kInvalid, "the archive is cut short");
    }
  }

 private:
  ByteSource source_;
  std::string_view input_;
  bool has_ended_ = false;
  std::unique_ptr<Stream> stream_;  // Null between streams.
  std::string buffer_ = std::string(kDecodedPiece, '\0');
};

template <class Stream>
ByteSource decode_streams(ByteSource source) {
  return [decoder = std::make_shared<StreamsDecoder<Stream>>(std::move(source))] { return decoder->next(); };
}

}  // namespace

Result<ByteSource> decompress_bzip2_or_lz4(ByteSource source) {
  constexpr size_t kMagicSize = 4;
  std::string start;
  while (start.size() < kMagicSize) {
    const std::string_view piece = TRY(source());
    if (piece.empty()) return archive::text_source(start);
    start += piece;
  }
  ByteSource whole = archive::one_after_another({archive::text_source(start), std::move(source)});
  if (start.starts_with("BZh")) return decode_streams<Bzip2Stream>(std::move(whole));
  if (start.starts_with("\x04\x22\x4d\x18")) return decode_streams<Lz4Stream>(std::move(whole));
  return whole;
}

}  // namespace skerry::runtime
