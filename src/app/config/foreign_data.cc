#include "app/config/foreign_data.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <vector>

#include "app/config/k3s_files.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"

namespace skerry::app {
namespace {

constexpr char kEarlierFiles[] = "/agent/earlier-files";  // Each path ends with a zero byte.
// The installer creates these, or an uninstall has rules of its own for them.
constexpr std::array kKnownEntries{"agent/images", "agent/estate", "agent/pod-manifests", "server/manifests",
                                   "server/static"};

// `skerry images` creates these before the first start.
bool may_be_own(const std::string& entry) {
  return entry == "lost+found" || entry == "blobs" || entry == "layers" || entry == "partial" || entry == "tmp";
}

// Such as a disk that the user has mounted or linked there for Skerry's files.
bool is_empty_directory(const std::string& path) {
  const auto entries = os::list_directory(path);
  return entries && std::ranges::all_of(*entries, [](const std::string& entry) { return entry == "lost+found"; });
}

}  // namespace

bool was_used_by_skerry(const std::string& data_dir) {
  std::error_code ignored;  // In /var and /run, "lock" is a directory or a link.
  return std::filesystem::is_regular_file(data_dir + "/lock", ignored) ||
         std::ranges::any_of(std::array{"/images/lock", "/server/tls", "/agent/node-password"},
                             [&](const char* own) { return os::exists(data_dir + own); });
}

std::string foreign_data_in(const std::string& data_dir) {
  if (holds_k3s_data(data_dir)) return "k3s's data";
  if (was_used_by_skerry(data_dir)) return "";
  for (const std::string name : {"containers", "images", "sandboxes", "history", "telemetry"}) {
    const auto entries = os::list_directory(data_dir + "/" + name).value_or(std::vector<std::string>());
    if (!std::ranges::all_of(entries, may_be_own)) return "other files in its directory " + name;
  }
  return "";
}

Status check_no_foreign_data(const std::string& data_dir) {
  const std::string foreign = foreign_data_in(data_dir);
  if (foreign.empty()) return {};
  return Error(Reason::kBadRequest, "data-dir: " + data_dir + " holds " + foreign +
                                        ", which Skerry cannot use and would damage. Choose another directory");
}

Status record_earlier_files(const std::string& data_dir) {
  if (was_used_by_skerry(data_dir) || os::exists(data_dir + kEarlierFiles)) return {};
  std::string paths;
  for (const std::string directory : {"server/", "agent/", "upgrade/"})
    for (const std::string& name : TRY(os::list_if_present(data_dir + "/" + directory)))
      if (!std::ranges::contains(kKnownEntries, directory + name) &&
          !is_empty_directory(data_dir + "/" + directory + name))
        paths += directory + name + '\0';
  return os::write_file_atomic(data_dir + kEarlierFiles, paths, 0600);
}

Result<std::vector<std::string>> earlier_files(const std::string& data_dir) {
  std::vector<std::string> paths;
  for (const std::string text = TRY(os::read_if_present(data_dir + kEarlierFiles));
       const auto relative : split(text, '\0'))
    if (std::string path = data_dir + "/" + std::string(relative); !relative.empty() && os::exists(path))
      paths.push_back(std::move(path));
  return paths;
}

}  // namespace skerry::app
