// Cipher: how values lie on the disk, if not as they are. Who uses a store sees nothing of it: keys, revisions and what
// the listener hears are the same.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/result.h"

namespace skerry::store {

// Thread-safe.
class Cipher {
 public:
  virtual ~Cipher() = default;

  // What is written for `value`: often itself.
  virtual Result<Bytes> seal(std::string_view key, const Bytes& value) const = 0;
  // The value again. ServiceUnavailable: it is whole, but what it takes to read it is missing.
  virtual Result<Bytes> open(std::string_view key, const Bytes& written) const = 0;
  // Whether seal() would write it otherwise by now. Asked about keys that begin with one of prefixes().
  virtual bool is_stale(std::string_view key, std::string_view written) const = 0;
  virtual std::vector<std::string> prefixes() const = 0;
  // Whether `written` tells the value to whoever reads the disk.
  virtual bool is_plain(std::string_view written) const = 0;
};

}  // namespace skerry::store
