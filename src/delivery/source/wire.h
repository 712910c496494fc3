// Wire: reads a binary format. Beyond the end there are zeros and empty strings, and ok() is false from then on.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skerry::source {

class Wire {
 public:
  explicit Wire(std::string_view bytes) : rest_(bytes) {}
  bool ok() const { return ok_; }
  bool more() const { return !rest_.empty(); }
  std::string_view rest() const { return rest_; }

  std::string_view take(size_t size) {
    if (size > rest_.size()) {
      ok_ = false;
      return rest_ = {};
    }
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  uint32_t number(size_t bytes) {  // the highest first
    uint32_t value = 0;
    for (const unsigned char c : take(bytes)) value = value << 8 | c;
    return value;
  }
  uint32_t byte() { return number(1); }
  std::string_view sized(size_t bytes_of_size = 4) { return take(number(bytes_of_size)); }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

inline std::string wire_number(size_t value, int bytes) {
  std::string out;
  while (bytes-- > 0) out += static_cast<char>(value >> 8 * bytes);
  return out;
}
inline std::string wire_sized(std::string_view text, int bytes_of_size = 4) {
  return wire_number(text.size(), bytes_of_size).append(text);
}

}  // namespace skerry::source
