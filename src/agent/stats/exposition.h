// Prometheus' text format, written and read. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "api/selector.h"

namespace skerry::agent {

class Exposition {
 public:
  // In any order. A name that ends in "_total" is a counter, any other a gauge.
  template <class Number>
  void add(const std::string& name, const api::Labels& labels, Number value) {
    add_line(name, labels, std::to_string(value));
  }
  std::string text() const;

 private:
  void add_line(const std::string& name, const api::Labels& labels, const std::string& value);
  std::map<std::string, std::string> lines_;  // by name
};

struct SeriesSum {
  double value = 0;
  bool counter = false;
};
// Of all series of that name whose labels match; none if there is none. Lines that cannot be read, and values that are
// no finite numbers, are passed over.
std::optional<SeriesSum> sum_series(std::string_view text, std::string_view name, const api::LabelSelector& selector);

}  // namespace skerry::agent
