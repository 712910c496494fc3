#include "lib/os/set_aside.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"

namespace skerry::os {

Status free_old_name(const std::string& path) {
  const std::string old = path + "-old";
  if (!TRY(is_present(old))) return {};
  const size_t name_at = old.rfind('/') + 1;
  const std::string prefix = old.substr(name_at) + ".";
  int64_t last = 0;
  for (const std::string& name : TRY(list_directory(old.substr(0, name_at) + ".")))
    if (name.starts_with(prefix)) last = std::max(last, parse_int(name.substr(prefix.size())).value_or(0));
  const std::string numbered = old + "." + std::to_string(last + 1);
  if (TRY(is_present(old + "-wal"))) TRY(rename_file(old + "-wal", numbered + "-wal"));
  return rename_file(old, numbered);
}

Status set_aside(const std::string& path) {
  if (!TRY(is_present(path))) return {};
  TRY(free_old_name(path));
  return rename_file(path, path + "-old");
}

}  // namespace skerry::os
