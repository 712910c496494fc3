// Arena: memory for many small constant things that live and die together. It takes only what needs no destructor.
#pragma once

#include <cstddef>
#include <cstring>
#include <memory>
#include <span>
#include <string_view>
#include <type_traits>
#include <vector>

namespace skerry {

class Arena {
 public:
  template <class T>
  std::span<const T> copy(const std::vector<T>& values) {
    static_assert(std::is_trivially_copyable_v<T> && std::is_trivially_destructible_v<T> && alignof(T) <= kAlign);
    if (values.empty()) return {};
    std::byte* to = take(values.size() * sizeof(T), kAlign);
    std::memcpy(to, values.data(), values.size() * sizeof(T));
    return {reinterpret_cast<const T*>(to), values.size()};
  }
  std::string_view copy(std::string_view text) {
    if (text.empty()) return {};
    std::byte* to = take(text.size(), 1);
    std::memcpy(to, text.data(), text.size());
    return {reinterpret_cast<const char*>(to), text.size()};
  }
  size_t bytes() const { return bytes_; }  // taken from the heap

 private:
  static constexpr size_t kAlign = 8, kBlock = 2048;

  std::byte* take(size_t size, size_t align) {
    size_t skip = (align - at_ % align) % align;
    if (blocks_.empty() || skip + size > left_) {
      // Something large has a block of its own, and the rest of the last one is still used.
      const bool apart = size > kBlock / 4;
      blocks_.push_back(std::make_unique<std::byte[]>(apart ? size : kBlock));
      bytes_ += apart ? size : kBlock;
      if (apart) return blocks_.back().get();
      next_ = blocks_.back().get(), at_ = skip = 0, left_ = kBlock;
    }
    std::byte* out = next_ + at_ + skip;
    at_ += skip + size, left_ -= skip + size;
    return out;
  }

  std::vector<std::unique_ptr<std::byte[]>> blocks_;
  std::byte* next_ = nullptr;  // the block that is being filled
  size_t at_ = 0, left_ = 0, bytes_ = 0;
};

}  // namespace skerry
