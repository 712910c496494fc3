#include "scheduler/extension.h"

namespace skerry::scheduler {

std::vector<std::unique_ptr<Extension>> make_extensions([[maybe_unused]] const ExtensionParts& parts) {
  std::vector<std::unique_ptr<Extension>> all;
  return all;
}

}  // namespace skerry::scheduler
