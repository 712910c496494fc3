#include "node/runtime/embedded_programs.h"

#include <fcntl.h>
#include <unistd.h>
#include <zstd.h>

#include "embedded/crun_zst.h"
#include "embedded/shim_zst.h"
#include "lib/base/checksum.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "lib/os/file_system.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"

namespace skerry::runtime {
namespace {

constexpr uint64_t kLargestProgram = 64 << 20;

std::string sum_of_program(const std::string& path) {
  const os::Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  char piece[16384];
  uint32_t sum = 0;
  for (ssize_t size = 0; (size = ::read(fd.get(), piece, sizeof piece)) > 0;)
    sum = crc_of({piece, static_cast<size_t>(size)}, sum);
  return std::to_string(sum);
}

bool is_program_intact(const std::string& path) {
  return os::read_file(path + ".sum", 256).value_or("") == sum_of_program(path);
}

Status install_program(const std::string& path, std::string_view packed) {
  // A zstd frame ends with the checksum of its content.
  const std::string stamp = std::to_string(packed.size()) + "-" + hex_encode(packed.substr(packed.size() - 16));
  if (os::read_file(path + ".version", 256).value_or("") == stamp && is_program_intact(path)) return {};
  const uint64_t size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  std::string bytes(static_cast<size_t>(size <= kLargestProgram ? size : 0), '\0');
  if (ZSTD_isError(ZSTD_decompress(bytes.data(), bytes.size(), packed.data(), packed.size())) != 0)
    return internal_error("the executable's copy of " + path + " is damaged");
  TRY(os::write_file_atomic(path, bytes, 0755));
  TRY(os::write_file_atomic(path + ".version", stamp, 0644));
  (void)os::write_file_atomic(path + ".sum", sum_of_program(path), 0644, os::Durability::kProcess);
  return {};
}

// The run directory is often noexec too, so a copy there would not help.
Result<std::string> executable_view(const std::string& directory, const std::string& run_dir) {
  if (!os::is_mounted_noexec(directory)) return directory;
  std::string view = run_dir + "/crun-bin";
  TRY(os::unmount(view));
  TRY(os::make_dirs(view, 0700));
  TRY(os::bind_mount(directory, view));
  TRY(os::clear_mount_restrictions(view));
  return view;
}

}  // namespace

Result<EmbeddedPrograms> install_embedded_programs(const std::string& data_dir, const std::string& run_dir) {
  const std::string directory = data_dir + "/bin";
  TRY(os::make_dirs(directory, 0755));
  if (const Status has_crun = install_program(directory + "/crun", embedded::crun_zst()); !has_crun) {
    if (!is_program_intact(directory + "/crun")) return has_crun.error();
    LOG_WARN("runtime", "using the crun of another version until the next start: " << has_crun.error().message);
  }
  const Status has_shim = install_program(directory + "/skerry-shim", embedded::shim_zst());
  if (!has_shim) LOG_WARN("runtime", "each new pod needs 1 MB more memory: " << has_shim.error().message);
  const std::string view = TRY(executable_view(directory, run_dir));
  return EmbeddedPrograms{view + "/crun", has_shim ? view + "/skerry-shim" : ""};
}

}  // namespace skerry::runtime
