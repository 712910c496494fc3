#include "app/config/foreign_data.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <vector>

#include "app/config/k3s_files.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

// `skerry images` creates these before the first start.
bool may_be_own(const std::string& entry) {
  return entry == "lost+found" || entry == "blobs" || entry == "layers" || entry == "partial" || entry == "tmp";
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

}  // namespace skerry::app
