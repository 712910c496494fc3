// TimeZone: what clocks show where people live, for what happens "every day at two".
//
// As the machine's own list says (/usr/share/zoneinfo), which is kept up to date; for what is missing there, by the
// rules of 2025 that are built in (time_zone_table.cc).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/clock.h"

namespace skerry {

class TimeZone {
 public:
  TimeZone() = default;  // UTC
  // "Europe/Berlin"; nothing if there is no such zone.
  static std::optional<TimeZone> find(const std::string& name);
  // UTC for "", or else either a name or a rule.
  static std::optional<TimeZone> from_name_or_rule(const std::string& text);
  // A rule as POSIX writes it for TZ, "CET-1CEST,M3.5.0,M10.5.0/3"; nothing if it cannot be read.
  static std::optional<TimeZone> from_rule(std::string_view rule);
  // The contents of a file of /usr/share/zoneinfo (RFC 9636, version 2 or later).
  static std::optional<TimeZone> from_file(std::string_view bytes);

  // What is to be added to the time in UTC.
  seconds offset_at(WallTime time) const;

 private:
  // The last, first, ... weekday of a month, and the seconds since its midnight, which may be on another day.
  struct Change {
    unsigned month = 0, week = 0, weekday = 0;
    int32_t at = 0;
  };
  struct Rule {
    int32_t standard = 0, summer = 0;
    std::optional<std::pair<Change, Change>> changes;  // to summer time and back
  };
  static std::optional<Rule> parse_rule(std::string_view text);
  static int64_t time_of(int year, const Change& change, int32_t offset);

  std::vector<std::pair<int64_t, int32_t>> past_;  // since when which offset; after the last one: rule_
  Rule rule_;
};

// The zone of $TZ or /etc/localtime, for from_name_or_rule(). It is a name if the host has one for it.
std::string host_time_zone();

// The names that are built in.
bool is_time_zone(std::string_view name);

}  // namespace skerry
