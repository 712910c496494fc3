#include "node/runtime/tar_recipe.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <zstd.h>

#include <bit>
#include <cerrno>
#include <memory>

#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/runtime/layer.h"

namespace skerry::runtime {
namespace {

static_assert(std::endian::native == std::endian::little);
constexpr std::string_view kRecipeVersion = "skerry tar recipe 1\n";
constexpr uint64_t kLongestRecord = 1 << 20;

Error damaged_recipe() {
  return Error(Reason::kInvalid, "cannot rebuild the layer's tar archive from its unpacked files");
}

class RecipeReader {
 public:
  explicit RecipeReader(const std::string& path) : source_(file_source(path)) {
    ZSTD_DCtx_setParameter(zstd_.get(), ZSTD_d_windowLogMax, 21);
  }

  // Fewer only at the end.
  Result<std::string> read(size_t size) {
    std::string bytes(size, '\0');
    ZSTD_outBuffer out{bytes.data(), size, 0};
    while (out.pos < size) {
      const size_t before = out.pos;
      if (ZSTD_isError(ZSTD_decompressStream(zstd_.get(), &out, &in_))) return damaged_recipe();
      if (out.pos > before || in_.pos < in_.size) continue;
      const std::string_view more = TRY(source_());
      if (more.empty()) break;
      in_ = {more.data(), more.size(), 0};
    }
    bytes.resize(out.pos);
    return bytes;
  }

 private:
  const ByteSource source_;
  const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> zstd_{ZSTD_createDCtx(), ZSTD_freeDCtx};
  ZSTD_inBuffer in_{};
};

Status give_file(const std::string& root, const std::string& name, uint64_t size, std::string& buffer,
                 const ByteSink& sink) {
  // A later entry of the tar may have put a device in its place, which must not be opened.
  const os::Fd place = TRY(os::open_in_root(root, name, O_PATH | O_NOFOLLOW));
  struct stat st;
  if (fstat(place.get(), &st) != 0 || !S_ISREG(st.st_mode) || static_cast<uint64_t>(st.st_size) != size)
    return damaged_recipe();
  const os::Fd fd(open(("/proc/self/fd/" + std::to_string(place.get())).c_str(), O_RDONLY | O_NOATIME | O_CLOEXEC));
  for (ssize_t n; (n = ::read(fd.get(), buffer.data(), buffer.size())) != 0;) {
    if (n < 0 && errno != EINTR) return errno_error("read " + name, errno);
    if (n > 0) TRY(sink({buffer.data(), static_cast<size_t>(n)}));
  }
  return {};
}

}  // namespace

RecipeWriter::RecipeWriter(const std::string& path)
    : fd_(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)), zstd_(ZSTD_createCCtx()) {
  if (!fd_ || !zstd_) {
    status_ = errno_error("create " + path, errno);
    return;
  }
  ZSTD_CCtx_setParameter(zstd_, ZSTD_c_compressionLevel, 1);
  ZSTD_CCtx_setParameter(zstd_, ZSTD_c_windowLog, 16);
  write(kRecipeVersion);
}

RecipeWriter::~RecipeWriter() { ZSTD_freeCCtx(zstd_); }

void RecipeWriter::write(std::string_view bytes, bool last) {
  char buffer[8192];
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  for (bool more = true; more && status_;) {
    ZSTD_outBuffer out{buffer, sizeof buffer, 0};
    const size_t left = ZSTD_compressStream2(zstd_, &out, &in, last ? ZSTD_e_end : ZSTD_e_continue);
    status_ =
        ZSTD_isError(left) ? internal_error(ZSTD_getErrorName(left)) : os::write_all(fd_.get(), {buffer, out.pos});
    more = last ? left != 0 : in.pos < in.size;
  }
}

void RecipeWriter::record(std::string_view bytes, uint64_t size) {
  if (bytes.empty()) return;
  const uint64_t head[] = {bytes.size(), size};
  write({reinterpret_cast<const char*>(head), sizeof head});
  write(bytes);
}

void RecipeWriter::skip() {
  const auto n = static_cast<size_t>(std::min<uint64_t>(to_skip_, held_.size()));
  held_.remove_prefix(n);
  to_skip_ -= n;
  at_ += n;
}

void RecipeWriter::settle() {
  record(held_, 0);
  at_ += held_.size();
  held_ = {};
}

void RecipeWriter::pass(std::string_view bytes) {
  held_ = bytes;
  skip();
}

void RecipeWriter::file(uint64_t offset, uint64_t size, std::string_view name) {
  if (size == 0 || to_skip_ > 0 || offset < at_ || offset - at_ > held_.size()) return;  // it stays in the recipe
  const auto before = static_cast<size_t>(offset - at_);
  record(held_.substr(0, before), 0);
  record(name, size);
  to_skip_ = before + size;
  skip();
}

Status RecipeWriter::finish() {
  settle();
  write({}, true);
  return status_;
}

Status rebuild_tar(const std::string& recipe, const std::string& root, const std::string& diff_id,
                   const ByteSink& sink) {
  RecipeReader reader(recipe);
  if (TRY(reader.read(kRecipeVersion.size())) != kRecipeVersion) return damaged_recipe();
  crypt::Sha256 sha;
  std::string buffer(1 << 16, '\0'), ready;
  const ByteSink give = [&](std::string_view bytes) -> Status {  // in pieces that are worth a write
    sha.add(bytes);
    ready += bytes;
    if (ready.size() < buffer.size()) return {};
    TRY(sink(ready));
    ready.clear();
    return {};
  };
  while (true) {
    uint64_t head[2];
    const std::string numbers = TRY(reader.read(sizeof head));
    if (numbers.copy(reinterpret_cast<char*>(head), sizeof head) < sizeof head) break;
    if (head[0] == 0 || head[0] > kLongestRecord) return damaged_recipe();
    const std::string bytes = TRY(reader.read(static_cast<size_t>(head[0])));
    TRY(head[1] == 0 ? give(bytes) : give_file(root, bytes, head[1], buffer, give));
  }
  if (sha.digest() != diff_id) return damaged_recipe();
  return sink(ready);
}

}  // namespace skerry::runtime
