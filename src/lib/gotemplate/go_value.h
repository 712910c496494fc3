// Values inside a Go template: JSON data plus what literals and functions make.
//
// Lists and maps are references, as in Go: who changes a map changes it for all that hold it, and it may hold itself.
// So they belong to a Heap, and end with it.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::output::go_template {

class Heap;
class Value;
struct Collection;
struct Function;
using Items = std::vector<Value>;
using Entries = std::map<std::string, Value, std::less<>>;

// Of a list or map that is not plain.
struct NamedType {
  std::string_view name;
  // A struct has only the fields that it has. It prints as its entry "String", and its JSON is its entry "", if any.
  bool is_struct = false;
  bool of_strings = false;     // a missing key gives ""
  bool empty_is_null = false;  // in JSON, as a nil slice
  const Function* (*method)(std::string_view name) = nullptr;
};

class Value {
 public:
  enum class Kind : uint8_t { kInvalid, kNil, kBool, kInt, kFloat, kString, kArray, kMap };

  Value() = default;  // kInvalid: a key that was not there, prints "<no value>"
  static Value nil();
  static Value boolean(bool v);
  static Value integer(int64_t v);  // an int
  static Value int64(int64_t v);
  static Value real(double v);
  // A float64 that prints as the user wrote it: a whole number with all its digits, a fraction without an exponent.
  static Value typed_number(const Json& number);
  static Value string(std::string v);

  Kind kind() const { return kind_; }
  bool valid() const { return kind_ != Kind::kInvalid; }
  bool is_nil() const { return kind_ == Kind::kNil; }
  bool nothing() const { return !valid() || is_nil(); }
  bool is_string() const { return kind_ == Kind::kString; }
  bool is_list() const { return kind_ == Kind::kArray; }
  bool is_map() const { return kind_ == Kind::kMap; }

  bool flag() const { return int_ != 0; }
  int64_t integer() const { return int_; }
  double real() const { return is_whole() ? static_cast<double>(int_) : real_; }
  bool is_typed_number() const { return typed_; }
  bool is_whole() const { return kind_ == Kind::kInt || (typed_ && wide_); }  // then integer() is exact
  const std::string& string() const;                                          // empty for other kinds
  const Items& items() const;                                                 // kArray
  const Entries& entries() const;                                             // kMap, as the next three
  const Value* find(std::string_view key) const;
  void set(const std::string& key, const Value& value) const;
  void erase(const std::string& key) const;
  size_t size() const;            // of a string, list or map
  const NamedType* type() const;  // null: plain
  void set_type(const NamedType* type) const;
  Heap& heap() const;  // kArray, kMap

  // What a pipeline makes of it: no longer an interface; nil becomes invalid. boxed() is the way back.
  Value concrete() const;
  Value boxed() const;

  bool truth() const;
  std::string type_name() const;        // "float64"; "interface {}" for what came out of a map or list
  std::string inner_type_name() const;  // never "interface {}" but for nil
  // These end early, with a result that is not to be used, where they exhaust the heap.
  Json to_json(int depth = 0) const;
  Value deep_copy(int depth = 0) const;
  std::string text() const;  // %v

 private:
  friend class Heap;
  Collection& opened() const;

  Kind kind_ = Kind::kInvalid;
  bool interface_ = false;
  bool wide_ = false;   // whole numbers of data are int64, of literals int
  bool typed_ = false;  // of typed_number(); with `wide_`, the number is in `int_`
  union {
    int64_t int_ = 0;
    double real_;
    Collection* collection_;
  };
  std::shared_ptr<const std::string> string_;
};

// What Go's readers make of whole numbers in data.
enum class Numbers : uint8_t { kInt64, kFloat64, kAsTyped };

struct Collection {
  Heap* heap = nullptr;
  const NamedType* type = nullptr;
  const Json* unopened = nullptr;  // data becomes items or entries when somebody looks into it
  Numbers numbers = Numbers::kInt64;
  Items items{};
  Entries entries{};
};

// The lists and maps of one execution, and what it may still spend. Once exhausted it stays so, and the execution ends
// after the function that it is in.
class Heap {
 public:
  Heap(uint64_t steps, uint64_t bytes) : steps_(steps), bytes_(bytes) {}
  Heap(const Heap&) = delete;

  Value list(Items items, const NamedType* type = nullptr);
  Value map(const NamedType* type = nullptr);
  // Refers to `json`, which outlives the heap.
  Value view(const Json& json, Numbers numbers = Numbers::kInt64, const NamedType* type = nullptr);
  Value adopt(Json json, Numbers numbers = Numbers::kInt64, const NamedType* type = nullptr);

  // False once it is exhausted. Bytes count when they are made, and are never given back.
  bool work(uint64_t steps);
  bool spend(uint64_t bytes);
  bool descend(int depth);                              // one step of a walk through values
  const char* exhausted() const { return exhausted_; }  // why; null if it is not

 private:
  Value make(Value::Kind kind, const NamedType* type);

  uint64_t steps_, bytes_;
  const char* exhausted_ = nullptr;
  std::deque<Collection> collections_;
  std::deque<Json> adopted_;
};

// fmt.Sprintf, fmt.Sprint and fmt.Sprintln. Widths and precisions are bounded.
std::string go_sprintf(Heap& heap, std::string_view format, std::span<const Value> args);
std::string go_sprint(Heap& heap, std::span<const Value> args);
std::string go_sprintln(Heap& heap, std::span<const Value> args);
std::string go_format(const Value& value, char verb);

}  // namespace skerry::output::go_template
