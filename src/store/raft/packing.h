// How numbers and texts lie in messages and in the log: numbers in seven bits a byte, texts behind their length.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skerry::raft {

void pack_number(std::string& to, uint64_t number);
void pack_text(std::string& to, std::string_view text);
uint32_t checksum_of(std::string_view bytes);  // CRC-32

// After the first failure all is 0 or empty, so that a caller asks ok() once, at the end.
class Unpacker {
 public:
  // Terms, indexes and sizes stay below this: adding to them cannot overflow.
  static constexpr uint64_t kMaxCount = uint64_t{1} << 62;

  explicit Unpacker(std::string_view bytes) : rest_(bytes) {}
  uint64_t number(uint64_t most = kMaxCount);
  uint64_t id() { return number(UINT64_MAX); }
  std::string_view text(size_t most = SIZE_MAX);
  bool ok() const { return ok_; }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace skerry::raft
