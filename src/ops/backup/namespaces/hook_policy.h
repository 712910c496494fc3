#pragma once

namespace skerry::backup {

// What a backup does with the hooks that pods declare. kWarn skips them and reports that.
enum class HookPolicy { kRun, kSkip, kWarn };

}  // namespace skerry::backup
