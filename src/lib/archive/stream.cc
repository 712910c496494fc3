#include "lib/archive/stream.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <utility>

#include "lib/archive/deflate.h"
#include "lib/os/durable.h"
#include "lib/os/files.h"

namespace skerry::archive {
namespace {

constexpr size_t kStreamPiece = 128 << 10;

class GzipSource {
 public:
  explicit GzipSource(Source plain) : source_(std::move(plain)) {}

  Result<std::string_view> next() {
    output_.clear();
    while (output_.empty() && !finished_) {
      if (input_.empty()) input_ = TRY(source_());
      finished_ = input_.empty();
      const std::string_view piece = input_.substr(0, kStreamPiece);
      input_.remove_prefix(piece.size());
      deflater_.deflate(piece, finished_ ? Flush::kFinish : Flush::kNone, output_);
    }
    return std::string_view(output_);
  }

 private:
  const Source source_;
  Deflater deflater_;
  std::string_view input_;
  std::string output_;
  bool finished_ = false;
};

class GunzipSource {
 public:
  explicit GunzipSource(Source packed) : source_(std::move(packed)) {}

  Result<std::string_view> next() {
    std::string_view output;
    while (output.empty() && !inflater_.finished()) {
      if (input_.empty()) input_ = TRY(source_());
      if (input_.empty()) return Error(Reason::kInvalid, "the gzip data is cut short");
      output = TRY(inflater_.inflate(input_, buffer_));
      // The source is read to its end, where an encrypted one reports truncation.
      if (inflater_.finished() && input_.size() + TRY(source_()).size() > 0)
        return Error(Reason::kInvalid, "other data follows the end of the gzip data");
    }
    return output;
  }

 private:
  const Source source_;
  Inflater inflater_{Format::kGzip};
  std::string_view input_;
  std::string buffer_ = std::string(kStreamPiece, '\0');
};

}  // namespace

Source text_source(std::string text) {
  return [text = std::move(text), given = false]() mutable -> Result<std::string_view> {
    return std::exchange(given, true) ? std::string_view() : std::string_view(text);
  };
}

Source descriptor_source(int fd) {
  return [fd, buffer = std::string(kStreamPiece, '\0')]() mutable -> Result<std::string_view> {
    const ssize_t got = TEMP_FAILURE_RETRY(::read(fd, buffer.data(), buffer.size()));
    if (got < 0) return errno_error("read", errno);
    return std::string_view(buffer.data(), static_cast<size_t>(got));
  };
}

Result<Source> open_source(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return errno_error("open " + path, errno);
  return Source([file = std::make_shared<os::Fd>(fd), read = descriptor_source(fd)] { return read(); });
}

Source one_after_another(std::vector<Source> sources) {
  return [sources = std::move(sources), at = size_t{0}]() mutable -> Result<std::string_view> {
    for (; at < sources.size(); ++at)
      if (const std::string_view piece = TRY(sources[at]()); !piece.empty()) return piece;
    return std::string_view();
  };
}

Source compressed(Source plain) {
  return [gzip = std::make_shared<GzipSource>(std::move(plain))] { return gzip->next(); };
}

Source decompressed(Source packed) {
  return [gunzip = std::make_shared<GunzipSource>(std::move(packed))] { return gunzip->next(); };
}

Result<uint64_t> drain(const Source& source) {
  uint64_t bytes = 0;
  while (const size_t more = TRY(source()).size()) bytes += more;
  return bytes;
}

Status save_to_file(const Source& source, const std::string& path) {
  std::string draft = path + ".XXXXXX";
  const os::Fd file(::mkostemp(draft.data(), O_CLOEXEC));
  if (!file) return errno_error("create " + path, errno);
  const Status saved = [&]() -> Status {
    for (std::string_view piece; !(piece = TRY(source())).empty();) TRY(os::write_all(file.get(), piece));
    return os::publish_file(draft, path);
  }();
  if (!saved) ::unlink(draft.c_str());
  return saved;
}

Result<std::string> Portions::take(size_t bytes) {
  std::string taken;
  while (taken.size() < bytes) {
    if (left_.empty() && (left_ = TRY(source_())).empty()) break;
    const std::string_view part = left_.substr(0, bytes - taken.size());
    taken += part;
    left_.remove_prefix(part.size());
  }
  return taken;
}

}  // namespace skerry::archive
