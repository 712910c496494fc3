#include "ops/replace/deed_history.h"

#include <algorithm>
#include <vector>

#include "lib/base/strings.h"

namespace skerry::estate {
namespace {

constexpr size_t kMostEarlierDeeds = 64;
constexpr const char* kReportOp = "report";
// Deeds of all versions have epochs up to 1,000,000,000.
constexpr int64_t kUnixTimeOfEpochZero = 1'735'689'600, kLargestTimedEpoch = 900'000'000;

// The oldest comes first.
std::vector<Deed> issued_deeds(const Json& record) {
  std::vector<std::string> texts = json::strings(json::find(record, "earlier"));
  for (const char* key : {"deed", "offered"}) texts.push_back(json::str(record, key));
  std::vector<Deed> deeds;
  for (const std::string& text : texts)
    if (const Result<Deed> deed = Deed::parse(text); deed && std::ranges::count(deeds, deed->key, &Deed::key) == 0)
      deeds.push_back(*deed);
  return deeds;
}

}  // namespace

std::string deed_report(const Holder& holder) { return base64_encode(holder.state({{"op", kReportOp}})); }

// A deed is public, so without the proof an old host could claim that of its replacement.
std::optional<Deed> reported_deed(const Json& node, const std::string& seed) {
  const auto report =
      Statement::read(base64_decode(json::str(node, {"metadata", "annotations", kReportedDeed})).value_or(""));
  if (!report || seed.empty() || json::str(report->says, "op") != kReportOp || !report->deed.is_by(recovery_key(seed)))
    return std::nullopt;
  return report->deed;
}

std::string newest_deed(const Json& record) {
  // An earlier release does not remove the offer when it records a replacement.
  return json::str(record, record.contains("offered") && !record.contains("swapped") ? "offered" : "deed");
}

bool has_single_deed(const Json& record) { return issued_deeds(record).size() == 1; }

std::optional<Deed> last_deed_by(const Json& record, const std::string& seed) {
  std::optional<Deed> last;
  for (const Deed& deed : issued_deeds(record))
    if (deed.is_by(recovery_key(seed))) last = deed;
  return last;
}

void record_issue(Json& record, const Deed& issued, const std::optional<Deed>& kept) {
  Json earlier = Json::array();
  for (const Deed& deed : issued_deeds(record)) earlier.push_back(deed.text());
  while (earlier.size() > kMostEarlierDeeds) earlier.erase(0);
  record = {
      {"earlier", earlier}, {"revoked", json::find(record, "revoked")}, {"replacement", last_replacement(record)}};
  record["deed"] = kept.value_or(issued).text();
  if (kept) record["offered"] = issued.text();
}

bool record_adoption(Json& record, const Deed& shown) {
  if (shown.text() != newest_deed(record) || record.contains("swapped") || has_single_deed(record)) return false;
  for (const char* key : {"earlier", "offered"}) record.erase(key);
  record["deed"] = shown.text();
  return true;
}

int64_t epoch_after(int64_t epoch, WallTime now) {
  return std::max(epoch + 1, std::min(now.time_since_epoch() / seconds(1) - kUnixTimeOfEpochZero, kLargestTimedEpoch));
}

int64_t next_epoch(const Json& record, const std::optional<Deed>& reported, WallTime now) {
  int64_t highest = reported ? reported->epoch : 0;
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
  for (const char* key : {"earlier", "offered"}) record.erase(key);
  record["deed"] = shown.text();
}

}  // namespace skerry::estate
