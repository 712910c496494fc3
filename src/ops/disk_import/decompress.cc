#include "ops/disk_import/decompress.h"

#include <unistd.h>
#include <zstd.h>

#include <cerrno>
#include <memory>

#include "lib/archive/deflate.h"
#include "ops/disk_import/helper_program.h"

namespace skerry::disk_import {
namespace {

using namespace std::string_view_literals;

constexpr size_t kDecompressedPiece = 256 << 10;

class GzipDecoder {
 public:
  Result<std::string_view> decode(std::string_view& input, std::span<char> buffer) {
    if (inflater_.finished() && input.empty()) return std::string_view();
    if (inflater_.finished()) inflater_.reset();
    return inflater_.inflate(input, buffer);
  }
  bool is_complete() const { return inflater_.finished(); }

 private:
  archive::Inflater inflater_{archive::Format::kGzip};
};

class ZstdDecoder {
 public:
  Result<std::string_view> decode(std::string_view& input, std::span<char> buffer) {
    if (!context_) return internal_error("there is not enough memory for zstd");
    if (is_complete_ && input.empty()) return std::string_view();
    ZSTD_inBuffer in{input.data(), input.size(), 0};
    ZSTD_outBuffer out{buffer.data(), buffer.size(), 0};
    const size_t hint = ZSTD_decompressStream(context_.get(), &out, &in);
    if (ZSTD_isError(hint) != 0)
      return Error(Reason::kInvalid, std::string("cannot decompress the zstd data: ") + ZSTD_getErrorName(hint));
    is_complete_ = hint == 0;
    input.remove_prefix(in.pos);
    return std::string_view(buffer.data(), out.pos);
  }
  bool is_complete() const { return is_complete_; }

 private:
  const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context_{ZSTD_createDCtx(), ZSTD_freeDCtx};
  bool is_complete_ = false;
};

template <class Decoder>
archive::Source decoded_by(int fd) {
  struct State {
    Decoder decoder;
    std::string_view input;
    std::string buffer = std::string(kDecompressedPiece, '\0');
  };
  return [file = archive::descriptor_source(fd), state = std::make_shared<State>()]() -> Result<std::string_view> {
    for (;;) {
      if (state->input.empty()) state->input = TRY(file());
      const bool at_end = state->input.empty();
      const std::string_view output = TRY(state->decoder.decode(state->input, state->buffer));
      if (!output.empty() || (at_end && state->decoder.is_complete())) return output;
      if (at_end) return Error(Reason::kInvalid, "the compressed data is truncated");
    }
  };
}

Result<archive::Source> decoded_by_program(const std::string& name, int fd) {
  const std::vector<std::string> argv = {name, "--decompress", "--stdout"};
  const std::shared_ptr<HelperProgram> program = TRY(HelperProgram::start(argv, fd));
  return archive::Source([program]() -> Result<std::string_view> {
    for (;;)
      if (const auto output = TRY(program->read())) return *output;
  });
}

}  // namespace

Compression compression_of(std::string_view header) {
  if (header.starts_with("\x1f\x8b\x08")) return Compression::kGzip;
  // pzstd starts with a skippable frame.
  if (header.starts_with("\x28\xb5\x2f\xfd") || header.starts_with("\x50\x2a\x4d\x18")) return Compression::kZstd;
  if (header.starts_with("\xfd\x37zXZ\0"sv)) return Compression::kXz;
  return header.starts_with("BZh") ? Compression::kBzip2 : Compression::kNone;
}

Result<archive::Source> decompress_file(int fd, Compression compression) {
  if (::lseek(fd, 0, SEEK_SET) != 0) return errno_error("seek", errno);
  switch (compression) {
    case Compression::kGzip:
      return decoded_by<GzipDecoder>(fd);
    case Compression::kZstd:
      return decoded_by<ZstdDecoder>(fd);
    case Compression::kXz:
      return decoded_by_program("xz", fd);
    case Compression::kBzip2:
      return decoded_by_program("bzip2", fd);
    case Compression::kNone:
      break;
  }
  return archive::descriptor_source(fd);
}

}  // namespace skerry::disk_import
