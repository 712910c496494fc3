// SharedList: an immutable vector whose copies share their elements. An empty one allocates nothing.
#pragma once

#include <memory>
#include <utility>
#include <vector>

namespace skerry {

template <class T>
class SharedList {
 public:
  using Vector = std::vector<T>;

  SharedList() = default;
  SharedList(Vector items) : items_(items.empty() ? nullptr : std::make_shared<const Vector>(std::move(items))) {}

  const Vector& items() const { return items_ ? *items_ : kNone; }
  operator const Vector&() const { return items(); }
  auto begin() const { return items().begin(); }
  auto end() const { return items().end(); }
  bool empty() const { return !items_; }
  size_t size() const { return items().size(); }
  const T& operator[](size_t index) const { return (*items_)[index]; }

  bool operator==(const SharedList& other) const { return items_ == other.items_ || items() == other.items(); }
  bool operator==(const Vector& other) const { return items() == other; }

 private:
  static constinit inline const Vector kNone{};
  std::shared_ptr<const Vector> items_;
};

}  // namespace skerry
