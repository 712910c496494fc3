// InstalledFiles: tells the files that install.sh or the server wrote from those that the user has written or edited.
//
// install.sh records the SHA-256 sum of each file that it writes, in the format of sha256sum. A file from an older
// install.sh has no entry, and counts as unedited if it has the script's mark.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::app {

class InstalledFiles {
 public:
  enum class Author { kSkerry, kEditedByUser, kUser };

  // A missing record has no entries. If it is unreadable, no file counts as unedited.
  explicit InstalledFiles(std::string record = "/etc/skerry/installed.sha256");

  Author author_of(const std::string& path, std::string_view content) const;
  // Drops the entries of files that are gone, and removes the record with its last entry.
  Status forget_removed();

 private:
  const std::string record_;
  std::map<std::string, std::string> sums_;  // by path
  bool is_unreadable_ = false;
};

// install.sh writes config.yaml once, always with the same text, so that file needs no entry.
InstalledFiles::Author author_of_config(std::string_view content);
// Whether this is an administrator's kubeconfig as a server writes it, with nothing added.
InstalledFiles::Author author_of_kubeconfig(std::string_view content);

}  // namespace skerry::app
