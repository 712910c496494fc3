// Reads an object and notes every field that is given but not used as it is written, for the object's status.
//
// Code that turns an object into behaviour reads it through a FieldPlace. A value of the wrong type, a number out of
// range and an unknown key are then reported by the same call that passes over them. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"

namespace skerry::api {

class IgnoredFields {
 public:
  // Keeps the first few, each cut to a length that fits a status.
  void add(const std::string& path, std::string_view why);
  bool empty() const { return list_.empty(); }
  const std::vector<std::string>& list() const { return list_; }  // "path: why"
  std::string message() const;

 private:
  std::vector<std::string> list_;
};

// A value with its path. The value and the IgnoredFields outlive it. Nothing is noted for a place that is absent.
class FieldPlace {
 public:
  FieldPlace(IgnoredFields& ignored, const Json& value, std::string path)
      : ignored_(&ignored), value_(&value), path_(std::move(path)) {}

  explicit operator bool() const { return !value_->is_null(); }
  const Json& value() const { return *value_; }
  FieldPlace operator[](std::string_view key) const;
  FieldPlace operator[](const char* key) const { return (*this)[std::string_view(key)]; }
  std::vector<FieldPlace> items() const;

  void ignore(std::string_view why) const;
  // Notes the keys that are not among `known`, which has spaces between them.
  void only(std::string_view known) const;

  // Each notes a value that it cannot return as it is.
  std::string text(std::string_view fallback = "") const;
  bool boolean() const;
  int64_t within(int64_t least, int64_t most, int64_t fallback = 0) const;            // clamps
  std::string one_of(std::string_view values, std::string_view fallback = "") const;  // spaces between them

 private:
  IgnoredFields* ignored_;
  const Json* value_;
  std::string path_;
};

}  // namespace skerry::api
