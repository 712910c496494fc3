#include "lib/cel/evaluation.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>

namespace skerry::cel {

Evaluation::~Evaluation() {
  while (blocks_ != nullptr) {
    void* next = *static_cast<void**>(blocks_);
    std::free(blocks_);
    blocks_ = next;
  }
}

void Evaluation::more(size_t bytes) {
  size_t size = std::max(bytes + kAlign, std::min<size_t>(std::max<size_t>(used_, 4096), 1 << 20));
  if (bytes > limits_.memory || used_ + size > limits_.memory) throw Abandoned{"operation cancelled: too much memory"};
  void* block = std::malloc(size);
  if (block == nullptr) throw std::bad_alloc();
  used_ += size;
  *static_cast<void**>(block) = blocks_;
  blocks_ = block;
  next_ = static_cast<char*>(block) + kAlign;
  left_ = size - kAlign;
}

std::string_view Evaluation::copy(std::string_view text) {
  if (text.empty()) return "";
  char* out = static_cast<char*>(allocate(text.size()));
  std::memcpy(out, text.data(), text.size());
  return {out, text.size()};
}

const Regex* Evaluation::regex(std::string_view pattern, std::string& why) {
  if (prepared != nullptr) return prepared;
  for (const auto& [known, regex] : regexes_)
    if (known == pattern) return &regex;
  spend(100 + 10 * pattern.size());
  auto regex = Regex::compile(pattern);
  if (regex) spend(10 * regex->size());  // a short pattern may have many: (a{1000}){10}
  if (!regex) {
    why = regex.error().message;
    return nullptr;
  }
  // A few are kept: a loop that makes its patterns would otherwise fill the memory.
  if (regexes_.size() >= 16) regexes_.pop_front();
  return &regexes_.emplace_back(std::string(pattern), std::move(*regex)).second;
}

const std::optional<TimeZone>& Evaluation::zone(std::string_view name) {
  for (const auto& [known, zone] : zones_)
    if (known == name) return zone;
  std::optional<TimeZone> zone;
  if (name.size() <= 64) {
    spend(10'000);  // some 50 microseconds
    zone = TimeZone::find(std::string(name));
  }
  if (zones_.size() >= 16) zones_.pop_front();
  return zones_.emplace_back(name, std::move(zone)).second;
}

}  // namespace skerry::cel
