#include "control/apiserver/work_budget.h"

#include <algorithm>

#include "lib/http/server.h"
#include "lib/json/extent.h"

namespace skerry::apiserver {
namespace {

constexpr size_t kSmall = 16 << 10;
constexpr size_t kParsedValue = 100;                        // bytes of one small value in a list or object
constexpr size_t kWorkedValue = 400;                        // with defaults, and copies for admission and comparison
constexpr size_t kIdleWatch = 4 << 10, kSelectorByte = 48;  // "a," is a whole requirement
constexpr size_t kUpstream = 64 << 10;                      // a connection with its TLS

// Of a head that stays, with the copies that the audit log and a proxy have.
size_t cost_of_head(const http::Request& request) {
  return 3 * request.target.size() + 2 * request.headers.get("User-Agent").size();
}

// Exact only where there are many.
size_t count_values(std::string_view json) {
  constexpr size_t kFew = 500;
  return json::extent_up_to(json, {.values = kFew, .depth = kFew}).values;
}

// With memchr, which is much faster than std::count where the character is rare.
size_t occurrences(std::string_view text, char c) {
  size_t count = 0;
  for (size_t at = text.find(c); at != std::string_view::npos; at = text.find(c, at + 1)) ++count;
  return count;
}

}  // namespace

WorkBudget::Share::Share(WorkBudget& budget, const http::Party& party)
    : budget_(&budget),
      party_(party),
      bytes_(*budget.bytes_.take(party.grouped(), 0, claim_of(party))),
      large_(*budget.large_.take(party.grouped(), 0, claim_of(party))) {}

Status WorkBudget::Share::resize(size_t bytes) {
  if (bytes < kSmall) bytes = 0;
  if (bytes_.resize(bytes)) {
    large_.resize(0);
    return {};
  }
  const size_t charge = std::clamp(bytes, budget_->min_large_charge_, budget_->largest_);
  if (bytes < budget_->large_from_ || !large_.resize(charge)) return http::too_many_requests();
  bytes_.resize(0);
  return {};
}

Result<std::shared_ptr<const void>> WorkBudget::Share::keep_open(size_t bytes) const {
  auto share = budget_->open_.take(party_.grouped(), bytes, claim_of(party_));
  if (!share) return http::too_many_requests();
  return std::shared_ptr<const void>(std::make_shared<FairShares::Share>(std::move(*share)));
}

WorkBudget::ListShare WorkBudget::Share::for_list() const {
  return {*budget_, *budget_->lists_.take(party_.grouped(), 0, claim_of(party_))};
}

Status WorkBudget::ListShare::resize(size_t bytes) {
  if (!share_.resize(std::min(bytes, max_bytes()))) return http::too_many_requests();
  bytes_ = bytes;
  return {};
}

size_t WorkBudget::ListShare::spare_bytes() const {
  return budget_->lists_.used() < budget_->list_total_ / 4 ? budget_->list_total_ / 8 : 0;
}

FairShares::Claim claim_of(const http::Party& party) {
  return party.essential ? FairShares::Claim::kAll : FairShares::Claim::kShare;
}

size_t cost_to_parse(std::string_view content_type, std::string_view body) {
  if (body.empty()) return 0;
  const bool json = content_type.empty() || content_type.find("json") != std::string_view::npos || body[0] == '{';
  const size_t values = json ? count_values(body) : body.size() / 2;  // two bytes may be a value in protobuf and YAML
  return body.size() + kParsedValue * std::min(values, json::kMaxBodyValues);
}

size_t cost_to_work_on(const Json& body) {
  const json::Extent extent = json::extent_of(body);
  return 4 * extent.bytes + kWorkedValue * extent.values;
}

size_t least_cost_to_change(const api::Object& stored) { return 4 * stored.size(); }

size_t cost_to_change(const api::Object& stored) {
  return least_cost_to_change(stored) + kWorkedValue * count_values(*stored.bytes());
}

size_t cost_to_render(const api::Response& response, const Form& form) {
  // Stored bytes are sent as they are, or packed; the items of a list are copied without their kind. Other forms are
  // made from values: of one object at a time, unless they are indented; then every other byte may begin a line.
  size_t sum = 0, largest = 0;
  auto add = [&](const api::Object& object) {
    if (form.is_as_stored()) {
      sum += object.size() / 4 + (response.list ? object.size() : 0);
      return;
    }
    // Protobuf needs only an index of the text, which is negligible for a small object.
    if (form.is_protobuf_object() && object.size() < kSmall) {
      sum += 3 * object.size();
      return;
    }
    const Bytes bytes = object.bytes();
    const std::string& text = *bytes;
    const json::Extent extent = json::extent_of_text(text);
    const size_t parsed = text.size() + kParsedValue * extent.values;
    sum += 3 * text.size() + (form.is_indented() ? parsed + text.size() * extent.depth : 0);
    largest = std::max(largest, parsed);
  };
  if (response.object) add(*response.object);
  if (response.list)
    for (const auto& item : response.list->items) add(*item);
  return sum + largest;
}

size_t cost_to_convert(const api::Object& stored) {
  // The review and its answer, each as text and as a value.
  return 4 * stored.size() + 2 * kParsedValue * json::extent_of_text(*stored.bytes()).values;
}

size_t indented_size(const api::Object& object) {
  constexpr size_t kFoldColumn = 80;
  const Bytes bytes = object.bytes();
  const std::string& text = *bytes;
  const json::Extent extent = json::extent_of_text(text);
  const size_t indent = 2 * (extent.depth + 3);
  // A value takes up to two lines. In YAML, a line break in a string begins one, and so may a space in a long string.
  const size_t breaks = occurrences(text, '\\'), spaces = occurrences(text, ' ');
  const size_t folds = indent < kFoldColumn ? std::min(spaces, text.size() / (kFoldColumn - indent)) : spaces;
  return text.size() + indent * (2 * extent.values + breaks + folds);
}

size_t cost_to_watch(const http::Request& request, const api::Options& options) {
  return kIdleWatch + cost_of_head(request) +
         kSelectorByte * (options.label_selector.size() + options.field_selector.size());
}

size_t cost_to_pass_on(const http::Request& request) { return kUpstream + cost_of_head(request); }

}  // namespace skerry::apiserver
