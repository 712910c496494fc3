#include "app/config/foreign_data.h"

#include <algorithm>
#include <vector>

#include "app/config/k3s_files.h"
#include "lib/os/files.h"

namespace skerry::app {

std::string foreign_data_in(const std::string& data_dir) {
  if (holds_k3s_data(data_dir)) return "k3s's data";
  // Any of these shows that Skerry has used the directory.
  for (const char* own : {"/lock", "/images/lock", "/server/tls", "/agent/node-password"})
    if (os::exists(data_dir + own)) return "";
  for (const std::string name : {"containers", "images"}) {
    const auto entries = os::list_directory(data_dir + "/" + name).value_or(std::vector<std::string>());
    if (std::ranges::any_of(entries, [](const std::string& entry) { return entry != "lost+found"; }))
      return "other files in its directory " + name;
  }
  return "";
}

}  // namespace skerry::app
