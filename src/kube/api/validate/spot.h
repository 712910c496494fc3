// Spot: a value in an object, with where it stands and whom to tell what is wrong with it. A missing value reads as
// empty, zero or false. Nothing is allocated until there is something to tell.
//
// Lists of keys and of choices are written as one text with blanks between them, which costs no code.
#pragma once

#include <map>
#include <set>

#include "kube/api/field_errors.h"
#include "kube/api/quantity.h"

namespace skerry::api {

using Texts = std::set<std::string_view>;  // that stand in the object
using Positions = std::map<std::string_view, size_t>;

bool is_among(std::string_view word, std::string_view words);

class Spot {
 public:
  using Problem = std::string (*)(std::string_view);

  Spot(FieldErrors& errors, std::string_view path, const Json& value) : Spot(&errors, {nullptr, path}, &value) {}

  // What stands below refers to this spot for its path, so it cannot be had of a temporary.
  Spot operator[](const char* keys) const&;   // "a" or "a.b"
  Spot member(std::string_view name) const&;  // a.name, whatever dots it has
  Spot key(std::string_view name) const&;     // a[name]
  Spot at(size_t i) const&;
  Spot operator[](const char*) const&& = delete;
  Spot member(std::string_view) const&& = delete;
  Spot key(std::string_view) const&& = delete;
  Spot at(size_t) const&& = delete;
  // Where Kubernetes names another place than the value's own.
  Spot told_at(const Spot& other) const { return {errors_, other.path_, value_}; }

  // Over the items of a list or the entries of a map, for as long as faults are kept.
  struct Iterator {
    const Spot* parent;
    size_t position;
    Json::object_t::const_iterator entry;
    Spot operator*() const;
    void operator++();
    bool operator!=(size_t end) const { return position != end && !parent->errors_->full(); }
  };
  Iterator begin() const;
  size_t end() const { return size(); }

  FieldErrors& errors() const { return *errors_; }
  std::string path() const { return errors_->text(path_); }
  std::string_view name() const { return path_.name; }  // of a member or an entry
  size_t position() const { return path_.position; }    // of an item

  const Json& json() const { return *value_; }
  explicit operator bool() const { return !value_->is_null(); }
  bool empty() const;   // missing, "", [] or {}
  size_t size() const;  // of a list or a map
  const std::string& text() const;
  int64_t number() const;
  Quantity amount() const { return Quantity::from_json(*value_); }
  bool is(const char* words) const { return is_among(text(), words); }
  bool is_true() const;
  bool is_false() const;                         // and said so
  Texts texts(const char* key = nullptr) const;  // of a list's items, or of this member of each
  Positions positions(const char* key) const;

  void required(std::string_view detail = "") const;
  void forbidden(std::string_view detail) const;
  void invalid(std::string_view detail) const;
  void invalid_text(std::string_view shown, std::string_view detail) const;
  void invalid_number(std::string_view detail) const;      // 0 where it is missing
  void invalid_as_a_whole(std::string_view detail) const;  // without the value
  void unsupported(const char* words) const;
  void duplicate(std::string_view shown) const;
  void duplicate() const;
  void not_found() const;
  void warn(std::string_view text) const;  // after the path; nothing if it is empty
  bool takes_warnings() const;

  // Rules. Those that return something say whether they hold.
  bool need(std::string_view detail = "") const;  // not empty
  void need_all(const char* keys) const;
  void forbid_all(const char* keys, std::string_view detail) const;
  bool check(Problem problem) const { return check(problem, text()); }
  bool check(Problem problem, std::string_view text) const;
  bool need(Problem problem) const { return need() && check(problem); }
  void unique(Texts& seen) const;
  void unique_by(const char* key) const;  // the items of a list
  Spot at_most(size_t items) const;       // itself; nothing, and a fault, if it has more
  void immutable(const Spot& old) const;
  // These pass over what is missing.
  void allow(Problem problem) const;
  void one_of(const char* words) const;
  void between(int64_t least, int64_t most) const;
  void not_negative() const;  // a number or an amount
  void none_negative(const char* keys) const;
  void at_least(int64_t least, std::string_view detail) const;
  void no_longer_than(size_t bytes) const;
  void apply(void (*rule)(FieldErrors&, std::string_view, const Json&)) const;

 private:
  Spot(FieldErrors* errors, FieldPath path, const Json* value) : errors_(errors), path_(path), value_(value) {}

  FieldErrors* errors_;
  FieldPath path_;
  const Json* value_;
};

// These fields ("a b.c") are immutable.
void keep_fields(FieldErrors& errors, const Json& object, const Json& old, const char* keys);

// Tells what `rules` find in the object, but for what they find in `old`, too: what an earlier release took can still
// be written, and lose its finalizers.
void tell_new_faults(FieldErrors& errors, const Json& object, const Json* old, void (*rules)(const Spot& object));

}  // namespace skerry::api
