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

bool is_too_late_to_list(const std::string& data_dir) {
  return os::exists(earlier_files_list(data_dir)) || has_started_in(data_dir);
}

}  // namespace

bool has_started_in(const std::string& data_dir) {
  std::error_code ignored;  // In /var and /run, "lock" is a directory or a link.
  return std::filesystem::is_regular_file(data_dir + "/lock", ignored) || os::exists(data_dir + "/server/tls") ||
         os::exists(data_dir + "/agent/node-password");
}

bool was_used_by_skerry(const std::string& data_dir) {
  return has_started_in(data_dir) || os::exists(data_dir + "/images/lock");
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

std::string earlier_files_list(const std::string& data_dir) { return data_dir + "/agent/earlier-files"; }

Result<std::vector<std::string>> earlier_files(const std::string& data_dir) {
  const std::string top = data_dir + "/";
  std::vector<std::string> paths;
  if (is_too_late_to_list(data_dir)) {
    for (const std::string text = TRY(os::read_if_present(earlier_files_list(data_dir)));
         const auto path : split(text, '\0'))
      if (!path.empty() && os::exists(top + std::string(path))) paths.emplace_back(path);
    return paths;
  }
  for (const std::string directory : {"server/", "agent/", "upgrade/"})
    for (const std::string& name : TRY(os::list_if_present(top + directory)))
      if (const std::string path = directory + name;
          !std::ranges::contains(kKnownEntries, path) && !is_empty_directory(top + path))
        paths.push_back(path);
  return paths;
}

Status record_earlier_files(const std::string& data_dir) {
  if (is_too_late_to_list(data_dir)) return {};
  return store_earlier_files(data_dir, TRY(earlier_files(data_dir)));
}

Status store_earlier_files(const std::string& data_dir, const std::vector<std::string>& paths) {
  if (os::exists(earlier_files_list(data_dir))) return {};
  TRY(os::make_dirs(data_dir + "/agent", 0700));
  return os::write_file_atomic(earlier_files_list(data_dir), join(paths, std::string(1, '\0')), 0600);
}

}  // namespace skerry::app
