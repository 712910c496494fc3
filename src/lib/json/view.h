// View: a value inside JSON text that is indexed once (text_index.h). A view and all that is taken from it keep the
// text alive, so none can dangle. They are immutable and cheap to copy.
#pragma once

#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/bytes.h"
#include "lib/json/quantity.h"
#include "lib/json/text_index.h"

namespace skerry::json {

class View {
 public:
  View() = default;
  static View of_text(Bytes text);
  static View of(const Json& value);  // It encodes the value.

  // Whether it is present and not null.
  explicit operator bool() const { return !value_.is_null(); }
  bool empty() const { return !TextChildren(value_).next(); }  // It has no members or elements.
  View member(std::string_view key) const;
  Json to_json() const { return value_.to_json(); }

  // T is std::string, int64_t, bool, Quantity, or a class that is made from a View.
  template <class T>
  T as() const {
    if constexpr (std::is_same_v<T, std::string>) return copy_string(value_, {});
    else if constexpr (std::is_same_v<T, int64_t>) return value_.integer();
    else if constexpr (std::is_same_v<T, bool>) return value_.boolean();
    else if constexpr (std::is_same_v<T, Quantity>) return Quantity::from_json(to_json());
    else return T(*this);
  }

 protected:
  std::string string_member(std::string_view key, std::string_view fallback) const;
  int64_t integer_member(std::string_view key, int64_t fallback) const;
  bool boolean_member(std::string_view key, bool fallback) const;
  bool has_key_with_prefix(std::string_view prefix) const;

 private:
  template <class T, bool kHasKeys>
  friend class ViewIterator;
  View(std::shared_ptr<const void> owner, const TextValue& value) : owner_(std::move(owner)), value_(value) {}
  static std::string copy_string(const TextValue& value, std::string_view fallback);

  std::shared_ptr<const void> owner_;  // Of the text and its index.
  TextValue value_;
};

template <class T, bool kHasKeys>
class ViewIterator {
 public:
  using value_type = std::conditional_t<kHasKeys, std::pair<std::string, T>, T>;
  using difference_type = std::ptrdiff_t;

  explicit ViewIterator(const View& parent)
      : owner_(parent.owner_),
        child_(parent.value_),
        has_value_(parent.value_.is_object() == kHasKeys && child_.next()) {}

  value_type operator*() const {
    T value = View(owner_, child_.value).template as<T>();
    if constexpr (kHasKeys) return {View::copy_string(child_.key, {}), std::move(value)};
    else return value;
  }
  ViewIterator& operator++() {
    has_value_ = child_.next();
    return *this;
  }
  void operator++(int) { ++*this; }
  bool operator==(std::default_sentinel_t /*end*/) const { return !has_value_; }

 private:
  std::shared_ptr<const void> owner_;
  TextChildren child_;
  bool has_value_;
};

// The base of views whose shape is known. It hides access by an arbitrary key.
class TypedView : protected View {
 public:
  TypedView() = default;
  explicit TypedView(View view) : View(std::move(view)) {}
  using View::empty, View::to_json, View::operator bool;
};

template <class T>
class ListView : public TypedView {
 public:
  using TypedView::TypedView;
  ViewIterator<T, false> begin() const { return ViewIterator<T, false>(*this); }
  std::default_sentinel_t end() const { return {}; }

  T front() const { return begin() == end() ? T() : *begin(); }
  // The first element that passes `test`, or an absent one.
  template <class Test>
  T find(Test test) const {
    for (T element : *this)
      if (test(element)) return element;
    return T();
  }
  bool contains(const auto& wanted) const {
    for (const T& element : *this)
      if (element == wanted) return true;
    return false;
  }
};

template <class T>
class MapView : public TypedView {
 public:
  using TypedView::TypedView;
  using View::has_key_with_prefix;
  ViewIterator<T, true> begin() const { return ViewIterator<T, true>(*this); }
  std::default_sentinel_t end() const { return {}; }

  bool contains(std::string_view key) const { return static_cast<bool>(member(key)); }
  T operator[](std::string_view key) const { return member(key).template as<T>(); }
};

}  // namespace skerry::json
