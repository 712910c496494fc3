// Compressor: gzip for a response that is streamed. Unlike http::GzipEncoder it holds nothing back, because the next
// piece may take minutes to come.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "net/ingress/budget.h"

struct z_stream_s;

namespace skerry::ingress {

class Compressor {
 public:
  // Null if the budget is used up.
  static std::unique_ptr<Compressor> make(Budget& memory);
  Compressor(const Compressor&) = delete;
  Compressor& operator=(const Compressor&) = delete;
  ~Compressor();

  // Not empty unless `data` is empty and `last` is false. Nothing may follow the last.
  std::string compress(std::string_view data, bool last);

 private:
  explicit Compressor(Budget::Lease lease);

  Budget::Lease lease_;
  std::unique_ptr<z_stream_s> stream_;
};

}  // namespace skerry::ingress
