// Recent: values within a bound on their bytes. What has not been used for longest makes room.
#pragma once

#include <list>
#include <map>
#include <string>

namespace skerry::fleet {

template <class T>
class Recent {
 public:
  explicit Recent(size_t most_bytes) : most_bytes_(most_bytes) {}

  // Counts as a use. Null: not there. Good until the next keep().
  const T* use(const std::string& key) {
    const auto place = places_.find(key);
    if (place == places_.end()) return nullptr;
    kept_.splice(kept_.begin(), kept_, place->second);
    return &place->second->value;
  }

  // A key always stands for the same value. One that is larger than all the room is kept alone.
  void keep(const std::string& key, T value, size_t bytes) {
    if (use(key)) return;
    for (bytes_ += bytes; bytes_ > most_bytes_ && !kept_.empty(); kept_.pop_back()) {
      bytes_ -= kept_.back().bytes;
      places_.erase(kept_.back().key);
    }
    kept_.push_front({key, std::move(value), bytes});
    places_[key] = kept_.begin();
  }

 private:
  struct Kept {
    std::string key;
    T value;
    size_t bytes;
  };

  const size_t most_bytes_;
  size_t bytes_ = 0;
  std::list<Kept> kept_;  // the last used first
  std::map<std::string, typename std::list<Kept>::iterator> places_;
};

}  // namespace skerry::fleet
