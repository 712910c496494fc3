// Value: a small view of something in an object, or of something an expression made.
//
// Objects are never copied: a list or a map of the API is a pointer to its JSON and to its declared type, which says
// that a text means a time, or that the order of a list does not matter. What an expression makes lives in its
// Evaluation.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/cel/type.h"
#include "lib/json/json.h"

namespace skerry::cel {

class Evaluation;
class Value;
struct Items;
struct Entries;

// Something that has functions only: an address, a quantity, a question to the authorizer.
struct Opaque {
  virtual bool equals(const Opaque&) const { return false; }
  virtual uint64_t size() const { return 1; }  // for the costs of what walks over it

 protected:
  ~Opaque() = default;
};

// Something whose fields are worked out when they are asked for, at most once each. Its type declares them.
struct LazyObject : Opaque {
  virtual Value field(Evaluation& e, std::string_view name) const = 0;

 protected:
  ~LazyObject() = default;
};

class Value {
 public:
  constexpr Value() = default;  // null
  static Value boolean(bool v) { return Value(Kind::kBool).with(&Value::integer_, int64_t{v}); }
  static Value integer(int64_t v) { return Value(Kind::kInt).with(&Value::integer_, v); }
  static Value natural(uint64_t v) { return Value(Kind::kUint).with(&Value::natural_, v); }
  static Value real(double v) { return Value(Kind::kDouble).with(&Value::real_, v); }
  static Value duration(int64_t nanoseconds) { return Value(Kind::kDuration).with(&Value::integer_, nanoseconds); }
  static Value timestamp(int64_t seconds, uint32_t nanoseconds) {
    return Value(Kind::kTimestamp, nanoseconds).with(&Value::integer_, seconds);
  }
  // These refer to what they are given.
  static Value string(std::string_view v) { return of_text(Kind::kString, v); }
  static Value bytes(std::string_view v) { return of_text(Kind::kBytes, v); }
  static Value error(std::string_view message) { return of_text(Kind::kError, message); }
  static Value type(const Type* v) { return Value(Kind::kType).with(&Value::type_, v); }
  static Value optional(const Value* v) { return Value(Kind::kOpaque).with(&Value::inner_, v); }  // null: none
  static Value opaque(const Opaque* v, const Type* type) {
    Value out = Value(Kind::kOpaque).with(&Value::opaque_, v);
    out.declared_ = type;
    return out;
  }
  static Value lazy(const LazyObject* v, const Type* type) { return opaque(v, type); }
  bool is_lazy() const { return kind_ == Kind::kOpaque && declared_ != nullptr && declared_->kind == Kind::kObject; }
  // `declared` may be null: the value is then what its JSON says.
  static Value json(Evaluation& e, const Json& v, const Type* declared);

  Kind kind() const { return kind_; }
  bool is(Kind kind) const { return kind_ == kind; }
  bool is_error() const { return kind_ == Kind::kError; }
  bool is_true() const { return kind_ == Kind::kBool && integer_ != 0; }
  bool is_false() const { return kind_ == Kind::kBool && integer_ == 0; }
  bool is_number() const { return kind_ == Kind::kInt || kind_ == Kind::kUint || kind_ == Kind::kDouble; }
  bool is_optional() const { return kind_ == Kind::kOpaque && declared_ == nullptr; }

  int64_t integer() const { return integer_; }  // also seconds of a timestamp, nanoseconds of a duration, a bool
  uint64_t natural() const { return natural_; }
  double real() const { return real_; }
  std::string_view text() const { return {text_, size_}; }  // of strings, bytes and errors
  uint32_t nanoseconds() const { return size_; }            // of a timestamp, beside its seconds
  const Type* type() const { return type_; }                // of a type
  const Value* inner() const { return inner_; }             // of an optional
  template <class T>
  const T& opaque() const {
    return static_cast<const T&>(*opaque_);
  }
  const Type* declared() const { return declared_; }

  size_t size() const { return size_; }  // of lists and maps
  Value at(Evaluation& e, size_t index) const;
  std::optional<Value> find(Evaluation& e, const Value& key) const;        // in a map
  std::optional<Value> field(Evaluation& e, std::string_view name) const;  // the same by a declared or plain name
  std::optional<Value> member(Evaluation& e, std::string_view key, const Type* declared) const;  // of a JSON object
  bool is_json() const { return !built_; }
  // A list of all keys.
  Value keys(Evaluation& e) const;

  // Lists and maps that an expression makes. They only grow, and share what they grew from.
  static Value list(Evaluation& e, size_t expected);
  static Value map(Evaluation& e, size_t expected, const Type* declared = nullptr);
  Value append(Evaluation& e, const Value& element) const;
  Value insert(Evaluation& e, const Value& key, const Value& value) const;  // the key is new

 private:
  constexpr explicit Value(Kind kind, uint32_t size = 0) : kind_(kind), size_(size) {}
  template <class T>
  Value with(T Value::*member, T v) const {
    Value out = *this;
    out.*member = v;
    return out;
  }
  static Value of_text(Kind kind, std::string_view v) {
    return Value(kind, static_cast<uint32_t>(v.size())).with(&Value::text_, v.data());
  }

  Kind kind_ = Kind::kNull;
  bool built_ = false;  // a list or map that an expression made
  uint32_t size_ = 0;
  union {
    int64_t integer_ = 0;
    uint64_t natural_;
    double real_;
    const char* text_;
    const Json* json_;
    Items* items_;
    Entries* entries_;
    const Type* type_;
    const Value* inner_;
    const Opaque* opaque_;
  };
  const Type* declared_ = nullptr;
};

bool equal(Evaluation& e, const Value& a, const Value& b);
// -1, 0 or 1; nothing where the two have no order.
std::optional<int> compare(Evaluation& e, const Value& a, const Value& b);

std::string_view type_name(const Value& value);
const Type* type_of(const Value& value);  // what type(value) is
bool is_zero(const Value& value);         // null, 0, "", [] and so on
uint64_t size_for_cost(Evaluation& e, const Value& value);
size_t code_points(std::string_view text);

// As messages show it: no such key: x.
std::string display(Evaluation& e, const Value& value);
// Times are texts again; nothing for what JSON does not know.
std::optional<Json> to_json(Evaluation& e, const Value& value);

}  // namespace skerry::cel
