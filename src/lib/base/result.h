// Result<T>: a value or an Error, with the member names of std::expected. TRY passes the Error upward.
//
// The Error lives on the heap, so a Status is one pointer and each of the thousands of TRYs only hands that on. With
// std::variant and an Error in place, every one of them copied the Error, and was compiled to do so.
#pragma once

#include <cassert>
#include <new>
#include <optional>
#include <type_traits>
#include <utility>

#include "lib/base/error.h"

namespace skerry {
namespace detail {

// An Error on its way from a TRY into the Result that is returned, which owns it from then on.
struct PassedError {
  Error* error;
};

// Owns an Error, or none. It has no move, so a Result that was moved from still knows that it failed, and why.
class HeldError {
 public:
  HeldError() = default;
  explicit HeldError(Error&& error);
  explicit HeldError(const Error& error);
  explicit HeldError(PassedError passed) : error_(passed.error) {}
  HeldError(const HeldError& other) : error_(other.error_ ? copy(*other.error_) : nullptr) {}
  HeldError& operator=(HeldError other) noexcept {
    std::swap(error_, other.error_);
    return *this;
  }
  ~HeldError() {
    if (error_) destroy(error_);
  }

  Error* get() const { return error_; }
  PassedError release() { return {std::exchange(error_, nullptr)}; }

 private:
  static Error* copy(const Error& error);
  static void destroy(Error* error) noexcept;

  Error* error_ = nullptr;
};

[[noreturn]] void misread_result(const char* what) noexcept;

}  // namespace detail

template <class T>
class [[nodiscard]] Result {
 public:
  using value_type = T;
  // NOLINTBEGIN: implicit by design
  Result(T&& value) : value_(std::move(value)), has_value_(true) {}
  Result(Error&& error) : error_(std::move(error)), has_value_(false) {}
  Result(const Error& error) : error_(error), has_value_(false) {}
  Result(detail::PassedError passed) : error_(passed), has_value_(false) {}
  template <class U>
  requires(!std::is_same_v<std::decay_t<U>, Result> && !std::is_same_v<std::decay_t<U>, Error> &&
           !std::is_same_v<std::decay_t<U>, detail::PassedError> && std::is_convertible_v<U, T>) Result(U&& value)
      : value_(std::forward<U>(value)), has_value_(true) {}
  // NOLINTEND
  Result(const Result& other) requires std::is_copy_constructible_v<T> : has_value_(other.has_value_) {
    if (has_value_) new (&value_) T(other.value_);
    else new (&error_) detail::HeldError(other.error_);
  }
  Result(Result&& other) noexcept : has_value_(other.has_value_) {
    if (has_value_) new (&value_) T(std::move(other.value_));
    else new (&error_) detail::HeldError(other.error_);
  }
  Result& operator=(Result other) noexcept {
    this->~Result();
    return *new (this) Result(std::move(other));
  }
  ~Result() {
    if (has_value_) value_.~T();
    else error_.~HeldError();
  }

  bool has_value() const { return has_value_; }
  explicit operator bool() const { return has_value_; }
  T& value() & {
    if (!has_value_) detail::misread_result("value");
    return value_;
  }
  const T& value() const& { return const_cast<Result&>(*this).value(); }
  T&& value() && { return std::move(value()); }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T&& operator*() && { return std::move(value()); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }
  Error& error() {
    if (has_value_) detail::misread_result("error");
    return *error_.get();
  }
  const Error& error() const { return const_cast<Result&>(*this).error(); }
  template <class U>
  T value_or(U&& other) const& {
    return has_value_ ? value_ : static_cast<T>(std::forward<U>(other));
  }
  template <class U>
  T value_or(U&& other) && {
    return has_value_ ? std::move(value_) : static_cast<T>(std::forward<U>(other));
  }

  // For TRY alone, which has asked has_value().
  T take_value() { return std::move(value_); }
  detail::PassedError take_error() { return error_.release(); }

 private:
  union {
    T value_;
    detail::HeldError error_;
  };
  bool has_value_;
};

template <>
class [[nodiscard]] Result<void> {
 public:
  using value_type = void;
  Result() = default;
  // NOLINTBEGIN: implicit by design
  Result(Error&& error) : error_(std::move(error)) {}
  Result(const Error& error) : error_(error) {}
  Result(detail::PassedError passed) : error_(passed) {}
  // NOLINTEND
  bool has_value() const { return !error_.get(); }
  explicit operator bool() const { return has_value(); }
  void value() const {
    if (!has_value()) detail::misread_result("value");
  }
  Error& error() {
    if (has_value()) detail::misread_result("error");
    return *error_.get();
  }
  const Error& error() const { return const_cast<Result&>(*this).error(); }

  void take_value() {}
  detail::PassedError take_error() { return error_.release(); }

 private:
  detail::HeldError error_;
};

using Status = Result<void>;

}  // namespace skerry

// TRY(expr): the value, or returns the Error from the enclosing function, which returns a Result. It is a statement
// expression, an extension of GCC and Clang.
#define TRY(expr)                                                  \
  ({                                                               \
    auto try_result_ = (expr);                                     \
    if (!try_result_.has_value()) return try_result_.take_error(); \
    try_result_.take_value();                                      \
  })
