// Deflate compression in the zlib and gzip formats, by zlib.
//
// The constructors throw std::bad_alloc if zlib cannot allocate its state.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "lib/base/result.h"

struct z_stream_s;

namespace skerry::archive {

enum class Format { kZlib, kGzip, kGzipOrZlib };  // the last is only for decompression

// The state takes about 2^(window_bits + 2) + 2^(memory_level + 9) bytes.
struct DeflateOptions {
  Format format = Format::kGzip;
  int level = 1;  // from 1 (fastest) to 9 (smallest)
  int window_bits = 15;
  int memory_level = 8;
  std::string_view dictionary{};  // only with Format::kZlib
};

enum class Flush {
  kNone,    // Output may be held back.
  kSync,    // The receiver can decompress all input so far.
  kFinish,  // Ends the stream. No input may follow.
};

class Deflater {
 public:
  explicit Deflater(const DeflateOptions& options = {});
  ~Deflater();
  Deflater(const Deflater&) = delete;
  Deflater& operator=(const Deflater&) = delete;

  // Consumes `input`, which must be smaller than 4 GiB, and appends to `output`.
  void deflate(std::string_view input, Flush flush, std::string& output);

 private:
  const std::unique_ptr<z_stream_s> stream_;
};

// The caller provides the output buffer, and so limits how far an input can expand.
class Inflater {
 public:
  // `dictionary` must outlive the object.
  explicit Inflater(Format format, std::string_view dictionary = {});
  ~Inflater();
  Inflater(const Inflater&) = delete;
  Inflater& operator=(const Inflater&) = delete;

  // Runs until `input` is empty, `buffer` is full or the stream ends. Removes what it consumed from `input`, and
  // returns the filled part of `buffer`. Corrupt input is an Invalid error.
  Result<std::string_view> inflate(std::string_view& input, std::span<char> buffer);
  // Returns whether the stream has ended with a correct checksum.
  bool finished() const { return finished_; }
  // Prepares for another stream, such as the next member of a gzip file.
  void reset();

 private:
  const std::unique_ptr<z_stream_s> stream_;
  const std::string_view dictionary_;
  bool finished_ = false;
};

// Compresses at level 6, with a state that is no larger than `content` needs.
std::string compress(std::string_view content, Format format);

// Decompresses one zlib stream. `more` returns its next piece, or nothing at the end of the input. `unused` receives
// the number of bytes that follow the stream in the last piece. A stream that is corrupt, is truncated or expands
// beyond `max_bytes` is an Invalid error.
Result<std::string> decompress(const std::function<std::string_view()>& more, size_t max_bytes,
                               size_t* unused = nullptr);

}  // namespace skerry::archive
