#include "lib/base/process_metrics.h"

#include <dirent.h>
#include <sys/resource.h>
#include <unistd.h>

#include <fstream>

#include "lib/base/strings.h"

namespace skerry {
namespace {

// /proc/self/stat, by the numbers that proc(5) gives the fields.
class OwnStat {
 public:
  OwnStat() {
    std::ifstream file("/proc/self/stat");
    std::getline(file, text_, '\0');
    text_.erase(0, text_.rfind(')') + 1);
  }
  bool valid() const { return field(20) > 0; }
  int64_t field(size_t number) const {
    const auto fields = split(text_, ' ');
    return number - 2 < fields.size() ? parse_int(fields[number - 2]).value_or(0) : 0;
  }
  double seconds(size_t number) const {
    return static_cast<double>(field(number)) / static_cast<double>(sysconf(_SC_CLK_TCK));
  }

 private:
  std::string text_;  // From the space after the second field on.
};

void write_descriptor_metrics(Exposition& out) {
  if (rlimit limit{}; getrlimit(RLIMIT_NOFILE, &limit) == 0) out.add("process_max_fds", {}, limit.rlim_cur);
  DIR* directory = opendir("/proc/self/fd");
  if (directory == nullptr) return;
  int entries = 0;
  while (readdir(directory) != nullptr) ++entries;
  closedir(directory);
  out.add("process_open_fds", {}, entries - 3);  // Without ".", ".." and the directory's own descriptor.
}

}  // namespace

void write_process_start_time(Exposition& out) {
  const OwnStat stat;
  std::ifstream file("/proc/stat");
  for (std::string line; stat.valid() && std::getline(file, line);)
    if (const auto boot_time = line.starts_with("btime ") ? parse_int(line.substr(6)) : std::nullopt)
      out.add("process_start_time_seconds", {}, static_cast<double>(*boot_time) + stat.seconds(22));
}

void write_process_metrics(Exposition& out) {
  if (const OwnStat stat; stat.valid()) {
    out.add("process_cpu_seconds_total", {}, stat.seconds(14) + stat.seconds(15));
    out.add("process_threads", {}, stat.field(20));
    out.add("process_virtual_memory_bytes", {}, stat.field(23));
    out.add("process_resident_memory_bytes", {}, stat.field(24) * sysconf(_SC_PAGESIZE));
  }
  write_descriptor_metrics(out);
  write_process_start_time(out);
}

}  // namespace skerry
