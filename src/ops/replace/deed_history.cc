#include "ops/replace/deed_history.h"

#include <algorithm>
#include <vector>

namespace skerry::estate {
namespace {

constexpr size_t kMostEarlierDeeds = 64;
// Deeds of all versions have epochs up to 1,000,000,000.
constexpr int64_t kUnixTimeOfEpochZero = 1'735'689'600, kLargestTimedEpoch = 900'000'000;

// The oldest comes first.
std::vector<Deed> issued_deeds(const Json& record) {
  std::vector<std::string> texts = json::strings(json::find(record, "earlier"));
  texts.push_back(json::str(record, "deed"));
  std::vector<Deed> deeds;
  for (const std::string& text : texts)
    if (const Result<Deed> deed = Deed::parse(text)) deeds.push_back(*deed);
  return deeds;
}

}  // namespace

Json deed_history(const Json& record) {
  Json earlier = Json::array();
  for (const Deed& deed : issued_deeds(record)) earlier.push_back(deed.text());
  if (earlier.size() > kMostEarlierDeeds) earlier.erase(0);
  return {{"earlier", earlier}, {"revoked", json::find(record, "revoked")}, {"replacement", last_replacement(record)}};
}

int64_t epoch_after(int64_t epoch, WallTime now) {
  return std::max(epoch + 1, std::min(now.time_since_epoch() / seconds(1) - kUnixTimeOfEpochZero, kLargestTimedEpoch));
}

int64_t next_epoch(const Json& record, WallTime now) {
  int64_t highest = 0;
  for (const Deed& deed : issued_deeds(record)) highest = std::max(highest, deed.epoch);
  return epoch_after(highest, now);
}

int64_t with_suggested_epoch(int64_t epoch, const Json& answer) {
  return std::max(epoch, std::min(json::integer(answer, "nextEpoch"), kLargestTimedEpoch));
}

std::string last_replacement(const Json& record) {
  return json::str(record, record.contains("swapped") ? "deed" : "replacement");
}

bool is_new_replacement(const Json& record, const Deed& shown) {
  const std::vector<Deed> issued = issued_deeds(record);
  return !issued.empty() && shown.follows(issued.front()) && std::ranges::count(issued, shown.key, &Deed::key) == 0 &&
         !json::find(record, "revoked").contains(shown.salt);
}

void record_replacement(Json& record, const Deed& shown) {
  for (const Deed& deed : issued_deeds(record))
    if (deed.follows(shown)) record["revoked"][deed.salt] = true;
  record.erase("earlier");
  record["deed"] = shown.text();
}

}  // namespace skerry::estate
