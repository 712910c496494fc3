// Memo: results that are worth keeping, within a bound. What is asked for again and again stays; what one site alone
// needed falls out.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace skerry::fleet {

class Memo {
 public:
  explicit Memo(size_t weight) : bound_(weight / 2) {}

  // A key always stands for one type. Null: not there.
  template <class T>
  std::shared_ptr<T> find(const std::string& key) {
    return std::static_pointer_cast<T>(find_any(key));
  }

  void keep(const std::string& key, std::shared_ptr<void> value, size_t weight = 1) {
    if (weight_ >= bound_) {
      old_ = std::exchange(young_, {});
      weight_ = 0;
    }
    weight_ += weight;
    young_[key] = {std::move(value), weight};
  }

 private:
  struct Entry {
    std::shared_ptr<void> value;
    size_t weight;
  };

  std::shared_ptr<void> find_any(const std::string& key) {
    if (const auto it = young_.find(key); it != young_.end()) return it->second.value;
    const auto old = old_.extract(key);
    if (!old) return nullptr;
    keep(key, old.mapped().value, old.mapped().weight);
    return old.mapped().value;
  }

  const size_t bound_;
  size_t weight_ = 0;  // of young_
  std::unordered_map<std::string, Entry> young_, old_;
};

// Which results to give a Memo. Keeping what one site alone needs pushes out what others share, and it is far dearer to
// free later than at once, while the processor still has it at hand. So of a sort that has had many different results,
// one is kept only when it is made a second time.
class Recurrence {
 public:
  bool is_worth_keeping(const std::string& sort, const std::string& key) {
    if (++made_[sort] <= kAlwaysKept) return true;
    const size_t hash = std::hash<std::string>()(key);
    seen_.resize(kSeen);
    return std::exchange(seen_[hash % kSeen], hash) == hash;
  }

 private:
  static constexpr size_t kAlwaysKept = 64, kSeen = 8192;

  std::unordered_map<std::string, size_t> made_;
  std::vector<size_t> seen_;
};

}  // namespace skerry::fleet
