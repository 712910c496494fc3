#include "net/loadbalancer/pools.h"

#include <algorithm>

#include "lib/base/machine_address.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::balancer {
namespace {

Error bad_pool(std::string why) { return {Reason::kBadRequest, std::move(why)}; }

// "a-b", "a/bits" or "a".
Result<Pool::Span> parse_span(std::string_view text, const std::vector<IpRange>& internal) {
  Pool::Span span;
  if (const auto ends = split(text, '-'); ends.size() == 2) {
    span.first = TRY(IpAddress::parse(trim(ends[0])));
    span.last = TRY(IpAddress::parse(trim(ends[1])));
  } else {
    const IpRange range = TRY(IpRange::parse(trim(text)));
    span = {range.first(), range.last()};
  }
  if (span.first.bits() != span.last.bits() || span.last < span.first)
    return bad_pool(in_quotes(text) + " is not a range from a lower to a higher address");
  for (const IpAddress& end : {span.first, span.last})
    if (!may_be_a_machine(end) || end.unmapped() != end) return bad_pool(end.str() + " is not a valid host address");
  for (const IpRange& range : internal)
    if (span.first <= range.last() && range.first() <= span.last)
      return bad_pool(in_quotes(text) + " overlaps the cluster's own " + range.str());
  return span;
}

Result<Pool> parse_pool(const std::string& name, const Json& text, const std::vector<IpRange>& internal) {
  if (name == "nodes") return bad_pool("this name is reserved for the nodes' own addresses");
  const Json value = TRY(json::parse_yaml(text.is_string() ? text.get_ref<const std::string&>() : ""));
  for (const auto& field : json::object_or_empty(value).items()) {
    if (field.key() != "addresses" && field.key() != "namespaces") return bad_pool("unknown field " + field.key());
    if (field.value().empty() || !field.value().is_array() ||
        json::strings(field.value()).size() != field.value().size())
      return bad_pool(field.key() + " must be a list of strings");
  }
  Pool pool;
  pool.namespaces = json::strings(json::find(value, "namespaces"));
  for (const std::string& span : json::strings(json::find(value, "addresses")))
    pool.spans.push_back(TRY(parse_span(span, internal)));
  if (pool.spans.empty()) return bad_pool("addresses are missing");
  return pool;
}

}  // namespace

bool Pool::contains(const IpAddress& address) const {
  return std::ranges::any_of(spans, [&](const Span& s) { return s.first <= address && address <= s.last; });
}

bool Pool::is_open_to(const std::string& ns) const {
  return namespaces.empty() || std::ranges::count(namespaces, ns) > 0;
}

Pools parse_pools(const Json& data, const std::vector<IpRange>& internal) {
  Pools pools;
  for (const auto& entry : json::object_or_empty(data).items()) {
    auto pool = parse_pool(entry.key(), entry.value(), internal);
    if (pool) pools[entry.key()] = std::move(*pool);
    else pools[entry.key()].problem = "the pool " + entry.key() + " is not valid: " + pool.error().message;
  }
  return pools;
}

}  // namespace skerry::balancer
