// Exposition: writes Prometheus' text format. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace skerry {

inline constexpr char kExpositionType[] = "text/plain; version=0.0.4; charset=utf-8";

// The observations of one series. The upper bounds of its buckets are kept elsewhere, once for all series of a name.
struct Histogram {
  std::vector<uint64_t> buckets;  // Not cumulative, and only up to the last bucket that is not empty.
  uint64_t count = 0;
  double sum = 0;

  void observe(std::span<const double> bounds, double value);
};

class Exposition {
 public:
  using Labels = std::vector<std::pair<std::string, std::string>>;

  // Series may be added in any order. Unless it is declared, a name that ends in "_total" is a counter, and any other
  // is a gauge.
  template <class Number>
  void add(const std::string& name, const Labels& labels, Number value) {
    if constexpr (std::is_floating_point_v<Number>) add_sample(name, labels, format_number(value));
    else add_sample(name, labels, std::to_string(value));
  }
  void add_histogram(const std::string& name, const Labels& labels, std::span<const double> bounds,
                     const Histogram& histogram);
  // Both texts outlive this object.
  void declare(const std::string& name, std::string_view type, std::string_view help);

  std::string text() const;

 private:
  struct Family {
    std::string_view type, help;
    std::string lines;
  };
  static std::string format_number(double value);
  void add_sample(const std::string& name, const Labels& labels, const std::string& value);

  std::map<std::string, Family> families_;
};

}  // namespace skerry
