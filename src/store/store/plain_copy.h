// The current values of a store's file or a snapshot, as they lie there (store/store/cipher.h), for stores of other
// kinds.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::store {

using TakeValue = std::function<Status(std::string_view key, int64_t revision, std::string_view value)>;

// In the order in which they were written.
Status read_store(const std::string& path, const TakeValue& take);
// No greater one was given out by the store that `path` is a copy of, until the copy was made.
Result<int64_t> last_revision_given(const std::string& path);
// Makes a store without history that ends at `revision`, of what `fill` hands to its argument. It is not synced.
Status write_store(const std::string& path, int64_t revision, const std::function<Status(const TakeValue&)>& fill);

}  // namespace skerry::store
