// Two objects and a timeline's query, one on each line. Comparison is symmetric, new exits are new, redaction
// empties a Secret and is never skipped wrongly, and a query that is accepted is within its limits.
#include "ops/history/changes.h"

#include <cassert>
#include <cstdint>

#include "lib/base/strings.h"
#include "ops/history/redaction.h"
#include "ops/history/timeline.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const auto lines = split({reinterpret_cast<const char*>(data), size}, '\n');
  if (lines.size() < 3) return 0;
  if (const auto query = history::parse_timeline_query(http::Query(lines[2]), history::kDay))
    assert(query->since <= query->until && query->limit >= 1 && query->limit <= 5000);
  auto before = json::parse_json(lines[0]), after = json::parse_json(lines[1]);
  if (!before || !after || !before->is_object() || !after->is_object()) return 0;
  assert(history::changed_fields(*before, *before).empty());
  assert(history::changed_fields(*before, *after).empty() == history::changed_fields(*after, *before).empty());
  for (const auto& exit : history::new_exits(*before, *after))
    assert(!history::is_previous_log(*before, exit).has_value());
  history::Redactor redactor;
  redactor.learn(*before);
  const bool is_secret = json::str(*after, "kind") == "Secret";
  const std::string text = json::dump(*after);
  redactor.redact(*after);
  assert(!redactor.keeps_unchanged(text) || json::dump(*after) == text);
  if (is_secret)
    for (const Json& value : json::object_or_empty(json::find(*after, "data"))) assert(value == "");
  return 0;
}
