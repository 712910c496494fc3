#include "node/images/patch.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <zstd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <memory>

#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "node/runtime/unpack_bounds.h"

namespace skerry::supply {
namespace {

// The input stays where it is, so zstd needs no window of its own: ZSTD_c_stableInBuffer.
constexpr ZSTD_cParameter kInputStays = ZSTD_c_experimentalParam9;

class MappedFile {
 public:
  MappedFile() = default;
  MappedFile(const MappedFile&) = delete;
  ~MappedFile() {
    if (data != MAP_FAILED) munmap(data, size);
  }

  // With `new_size` it is made. Its blocks are taken now: later a full disk would be a SIGBUS.
  Status open(const std::string& path, uint64_t new_size = 0) {
    const os::Fd fd(::open(path.c_str(), O_CLOEXEC | (new_size ? O_RDWR | O_CREAT | O_TRUNC : O_RDONLY), 0600));
    if (!fd) return errno_error("open " + path, errno);
    if (const int failed = new_size ? posix_fallocate(fd.get(), 0, static_cast<off_t>(new_size)) : 0)
      return errno_error("allocate " + path, failed);
    struct stat st;
    if (fstat(fd.get(), &st) != 0 || static_cast<uint64_t>(st.st_size) > kLargestPatched)
      return Error(Reason::kRequestEntityTooLarge, "the layer is too large for a delta");
    size = static_cast<size_t>(st.st_size);
    data = mmap(nullptr, size, new_size ? PROT_READ | PROT_WRITE : PROT_READ, MAP_SHARED, fd.get(), 0);
    return data == MAP_FAILED ? Status(errno_error("map " + path, errno)) : Status();
  }

  void* data = MAP_FAILED;
  size_t size = 0;
};

Result<size_t> zstd_result(size_t result) {
  if (ZSTD_isError(result)) return Error(Reason::kInvalid, std::string("zstd: ") + ZSTD_getErrorName(result));
  return result;
}

std::string folder_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

}  // namespace

Status make_patch(const std::string& old_file, const std::string& new_file, const runtime::ByteSink& sink) {
  MappedFile was, is;
  TRY(was.open(old_file));
  TRY(is.open(new_file));
  const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> zstd(ZSTD_createCCtx(), ZSTD_freeCCtx);
  if (!zstd) return internal_error("out of memory");
  // The window reaches from any place in the new file to the same in the old one. For a security update of 37 MB, level
  // 3 took 0.2 s; level 16 took 17 s, and saved a fifth.
  const int window = std::clamp<int>(std::bit_width(std::max(was.size, is.size)), 10, 30);
  for (const auto& [parameter, value] : {std::pair(ZSTD_c_compressionLevel, 3), std::pair(ZSTD_c_windowLog, window),
                                         std::pair(ZSTD_c_enableLongDistanceMatching, 1), std::pair(kInputStays, 1)})
    TRY(zstd_result(ZSTD_CCtx_setParameter(zstd.get(), parameter, value)));
  TRY(zstd_result(ZSTD_CCtx_refPrefix(zstd.get(), was.data, was.size)));
  std::string buffer(1 << 16, '\0');
  ZSTD_inBuffer in{is.data, is.size, 0};
  for (size_t left = 1; left != 0;) {
    ZSTD_outBuffer out{buffer.data(), buffer.size(), 0};
    left = TRY(zstd_result(ZSTD_compressStream2(zstd.get(), &out, &in, ZSTD_e_end)));
    TRY(sink({buffer.data(), out.pos}));
  }
  return {};
}

Status apply_patch(const std::string& old_file, const std::string& patch, const std::string& new_file,
                   const std::string& digest) {
  MappedFile was, difference, is;
  TRY(was.open(old_file));
  TRY(difference.open(patch));
  const uint64_t size = ZSTD_getFrameContentSize(difference.data, difference.size);  // its errors are huge
  if (size == 0 || size > kLargestPatched) return Error(Reason::kInvalid, "the delta declares an invalid size");
  TRY(runtime::check_room(folder_of(new_file), 2 * size));  // it is unpacked, too
  TRY(is.open(new_file, size));
  const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> zstd(ZSTD_createDCtx(), ZSTD_freeDCtx);
  if (!zstd) return internal_error("out of memory");
  TRY(zstd_result(ZSTD_DCtx_refPrefix(zstd.get(), was.data, was.size)));
  // In one call the output is the window; a stream would allocate one.
  TRY(zstd_result(ZSTD_decompressDCtx(zstd.get(), is.data, is.size, difference.data, difference.size)));
  if (crypt::sha256_digest({static_cast<const char*>(is.data), is.size}) != digest)
    return Error(Reason::kInvalid, "the delta does not produce layer " + digest);
  return {};
}

Result<std::string> fill_file(const std::string& path, uint64_t bound,
                              const std::function<Status(const runtime::ByteSink&)>& produce) {
  const os::Fd fd(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!fd) return errno_error("create " + path, errno);
  runtime::UnpackBounds room(folder_of(path));
  crypt::Sha256 sha;
  uint64_t size = 0;
  const Status filled = produce([&](std::string_view bytes) -> Status {
    if ((size += bytes.size()) > bound)
      return Error(Reason::kRequestEntityTooLarge, "it is larger than " + std::to_string(bound) + " bytes");
    TRY(room.check(size, size));
    sha.add(bytes);
    return os::write_all(fd.get(), bytes);
  });
  if (filled) return sha.digest();
  (void)os::remove_file(path);
  return filled.error();
}

}  // namespace skerry::supply
