#include "kube/api/replication_reports.h"

#include <utility>

namespace skerry::api::replication {
namespace {

constexpr std::pair<const char*, int64_t Report::*> kReportNumbers[] = {{"inSyncVersion", &Report::in_sync_version},
                                                                        {"checkpoint", &Report::checkpoint},
                                                                        {"scrubbedAt", &Report::scrubbed_at},
                                                                        {"repairedBlocks", &Report::repaired_blocks},
                                                                        {"damagedBlocks", &Report::damaged_blocks}};

}  // namespace

Json to_json(const Report& report) {
  Json value = Json::object();
  for (const auto& [key, member] : kReportNumbers)
    if (report.*member != 0) value[key] = report.*member;
  if (!report.id.empty()) value["id"] = report.id;
  if (!report.set_aside.empty()) value["setAside"] = report.set_aside;
  if (!report.replaced_blocks.empty()) value["replacedBlocks"] = report.replaced_blocks;
  if (report.is_blank) value["blank"] = true;
  if (report.is_partial) value["partial"] = true;
  if (!report.last_write.empty()) value["lastWrite"] = report.last_write;
  if (!report.has_writes.empty()) value["hasWrites"] = report.has_writes;
  if (!report.restored.empty()) value["restored"] = report.restored;
  if (report.record) value["record"] = to_json(*report.record);
  return value;
}

Report report_from_json(const Json& value) {
  Report report{.id = json::str(value, "id"),
                .set_aside = json::strings(json::find(value, "setAside")),
                .replaced_blocks = json::str(value, "replacedBlocks"),
                .is_blank = json::boolean(value, "blank"),
                .is_partial = json::boolean(value, "partial"),
                .last_write = json::str(value, "lastWrite"),
                .restored = json::str(value, "restored")};
  for (const auto& [key, member] : kReportNumbers) report.*member = json::integer(value, key);
  for (const auto& entry : json::object_or_empty(json::find(value, "hasWrites")).items())
    report.has_writes[entry.key()] = entry.value() == true;
  if (Result<Record> record = from_json(json::find(value, "record"))) report.record = std::move(*record);
  return report;
}

Reports reports_of(const Json& volume) {
  const Json value = json::parse_json(json::str(volume, {"metadata", "annotations", kReports})).value_or(Json());
  Reports reports;
  for (const auto& entry : json::object_or_empty(value).items()) reports[entry.key()] = report_from_json(entry.value());
  return reports;
}

void set_reports(Json& volume, const Reports& reports) {
  Json value = Json::object();
  for (const auto& [node, report] : reports) value[node] = to_json(report);
  volume["metadata"]["annotations"][kReports] = json::dump(value);
}

void set_restore(Json& volume, const std::string& time) {
  Json& annotations = volume["metadata"]["annotations"];
  annotations[kRestored] = time;
  if (time.empty()) annotations.erase(kRestored);
  if (const Result<Record> record = record_of(volume)) set_record(volume, *record);
}

}  // namespace skerry::api::replication
