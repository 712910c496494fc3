// Answer: collects the matching objects of a query in one of its three forms (docs/reference/fleet.md). Pure.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "delivery/inventory/kinds.h"
#include "lib/base/clock.h"

namespace skerry::inventory {

struct AnswerSite {
  std::string name;  // an object's name, which needs no escapes in JSON
  WallTime reported;
  bool stale = false;
};

class Answer {
 public:
  // `form` is "" for objects, "table", "wide" or "summary". `limit` does not apply to a summary.
  static Result<std::unique_ptr<Answer>> make(std::string_view form, const Kind& kind, size_t limit, WallTime now);
  virtual ~Answer() = default;

  virtual bool is_full() const = 0;
  virtual Status add(const AnswerSite& site, std::string_view object) = 0;
  // The members of the response, without braces.
  virtual std::string finish() = 0;
};

}  // namespace skerry::inventory
