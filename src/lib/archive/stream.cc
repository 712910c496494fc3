#include "lib/archive/stream.h"

#include <fcntl.h>
#include <unistd.h>
#include <zlib.h>

#include <cerrno>
#include <memory>

#include "lib/os/durable.h"
#include "lib/os/files.h"

namespace skerry::backup {
namespace {

constexpr size_t kStreamPiece = 128 << 10;
constexpr int kGzipWindow = 15 + 16;

class Gzip {
 public:
  Gzip(Source source, bool packs) : source_(std::move(source)), packs_(packs) {
    ready_ = (packs ? deflateInit2(&z_, 1, Z_DEFLATED, kGzipWindow, 8, Z_DEFAULT_STRATEGY)
                    : inflateInit2(&z_, kGzipWindow)) == Z_OK;
  }
  ~Gzip() { packs_ ? deflateEnd(&z_) : inflateEnd(&z_); }

  Result<std::string_view> next() {
    if (!ready_) return internal_error("no memory for gzip");
    z_.next_out = reinterpret_cast<Bytef*>(out_.data());
    z_.avail_out = kStreamPiece;
    while (!ended_ && z_.avail_out == kStreamPiece) {
      if (z_.avail_in == 0 && !dry_) {
        const std::string_view in = TRY(source_());
        z_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(in.data()));
        z_.avail_in = static_cast<uInt>(in.size());
        dry_ = in.empty();
      }
      const int code = packs_ ? deflate(&z_, dry_ ? Z_FINISH : Z_NO_FLUSH) : inflate(&z_, Z_NO_FLUSH);
      if (code != Z_OK && code != Z_STREAM_END) return Error(Reason::kInvalid, "it is damaged or cut, or no gzip");
      ended_ = code == Z_STREAM_END;
      // The source has the last word: it may be sealed.
      if (ended_ && !dry_ && z_.avail_in + TRY(source_()).size() > 0)
        return Error(Reason::kInvalid, "something follows its end");
    }
    return std::string_view(out_.data(), kStreamPiece - z_.avail_out);
  }

 private:
  const Source source_;
  const bool packs_;
  z_stream z_{};
  std::string out_ = std::string(kStreamPiece, '\0');
  bool ready_ = false, dry_ = false, ended_ = false;
};

Source gzip_source(Source source, bool packs) {
  return [gzip = std::make_shared<Gzip>(std::move(source), packs)] { return gzip->next(); };
}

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

Source compressed(Source plain) { return gzip_source(std::move(plain), true); }
Source decompressed(Source packed) { return gzip_source(std::move(packed), false); }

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

}  // namespace skerry::backup
