// Compressor: gzip for a response that is streamed. Unlike http::GzipEncoder it holds nothing back, because the next
// piece may take minutes to come.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "lib/archive/deflate.h"
#include "net/ingress/budget.h"

namespace skerry::ingress {

class Compressor {
 public:
  // Null if the budget is used up.
  static std::unique_ptr<Compressor> make(Budget& memory);

  // Not empty unless `data` is empty and `last` is false. Nothing may follow the last.
  std::string compress(std::string_view data, bool last);

 private:
  explicit Compressor(Budget::Lease lease);

  Budget::Lease lease_;
  archive::Deflater deflater_;
};

}  // namespace skerry::ingress
