#include "delivery/inventory/answer.h"

#include <algorithm>
#include <map>

#include "kube/api/table.h"
#include "lib/base/strings.h"

namespace skerry::inventory {
namespace {

constexpr size_t kMaxPageBytes = 4 << 20, kMaxSummaryValues = 50'000;
constexpr std::string_view kCellSeparator = "\",\"";

class PagedAnswer : public Answer {
 public:
  explicit PagedAnswer(size_t limit) : limit_(limit) {}
  bool is_full() const override { return count_ >= limit_ || items_.size() >= kMaxPageBytes; }
  std::string finish() override { return "\"items\":[" + items_ + "]"; }

 protected:
  std::string& next_item() { return count_++ == 0 ? items_ : items_ += ','; }

 private:
  const size_t limit_;
  size_t count_ = 0;
  std::string items_;
};

class ObjectsAnswer final : public PagedAnswer {
 public:
  ObjectsAnswer(const Kind& kind, size_t limit) : PagedAnswer(limit), kind_(kind) {}

  Status add(const AnswerSite& site, std::string_view object) override {
    if (std::exchange(site_name_, site.name) != site.name) {
      const Json about{{"name", site.name}, {"reportedAt", format_rfc3339(site.reported)}, {"stale", site.stale}};
      head_ = json::dump(Json{{"apiVersion", kind_.api_version()}, {"kind", kind_.name}, {"site", about}});
      head_.back() = ',';
    }
    next_item().append(head_).append(object.substr(1));
    return {};
  }

 private:
  const Kind& kind_;
  std::string site_name_, head_;
};

class TableAnswer final : public PagedAnswer {
 public:
  TableAnswer(const Kind& kind, size_t limit, bool wide, WallTime now) : PagedAnswer(limit), kind_(kind), now_(now) {
    for (const Column& column : kind.columns)
      if (wide || !column.wide) columns_.push_back(column);
  }

  Status add(const AnswerSite& site, std::string_view object) override {
    // The row is written as text, because building a Json value for each of 300,000 rows is slow.
    std::string& row = next_item().append("[\"").append(site.name);
    const auto add_cell = [&](std::string_view path, std::string_view fallback) {
      const size_t begin = row.append(kCellSeparator).size();
      append_escaped_values(object, path, row);
      if (row.size() == begin) row += fallback;
    };
    if (kind_.namespaced) add_cell("metadata.namespace", "");
    add_cell("metadata.name", "");
    for (const Column& column : columns_) add_cell(column.path, column.fallback);
    const auto created = parse_rfc3339(value_at(object, "metadata.creationTimestamp"));
    row.append(kCellSeparator).append(created ? age_of(*created) : "<unknown>");
    row.append(kCellSeparator).append(site.stale ? age_of(site.reported) + " ago" : "current").append("\"]");
    return {};
  }

  std::string finish() override {
    Json titles = Json::array({"SITE"});
    if (kind_.namespaced) titles.push_back("NAMESPACE");
    titles.push_back("NAME");
    for (const Column& column : columns_) titles.push_back(column.title);
    titles.push_back("AGE");
    titles.push_back("REPORTED");
    return "\"columns\":" + json::dump(titles) + "," + PagedAnswer::finish();
  }

 private:
  // A site's clock may be wrong by centuries.
  std::string age_of(WallTime time) const {
    return api::human_duration(now_ - std::min(now_, std::max(time, WallTime())));
  }

  const Kind& kind_;
  const WallTime now_;
  std::vector<Column> columns_;
};

// For each namespace and name, the number of sites with each value of the kind's columns.
class SummaryAnswer final : public Answer {
 public:
  explicit SummaryAnswer(const Kind& kind) : kind_(kind) {}
  bool is_full() const override { return false; }

  Status add(const AnswerSite& site, std::string_view object) override {
    Group& group = groups_[key_of(object)];
    ++group.sites;
    group.stale_sites += site.stale ? 1 : 0;
    for (const Column& column : kind_.columns) {
      if (column.wide) continue;
      const std::string value = value_at(object, column.path);
      const std::string_view field = column.path.substr(column.path.rfind('.') + 1);
      if (group.counts[field][value.empty() ? std::string(column.fallback) : value]++ == 0) ++values_;
    }
    if (values_ <= kMaxSummaryValues) return {};
    return Error(Reason::kBadRequest, "the summary has more than " + std::to_string(kMaxSummaryValues) +
                                          " different values. Select fewer sites or objects");
  }

  std::string finish() override {
    std::vector<std::string> items;
    for (const auto& [key, group] : groups_) {
      const size_t slash = key.find('/');
      Json item{{"namespace", key.substr(0, slash)},
                {"name", key.substr(slash + 1)},
                {"sites", group.sites},
                {"staleSites", group.stale_sites}};
      for (const auto& [field, counts] : group.counts) item[field] = counts;
      items.push_back(json::dump(item));
    }
    return "\"items\":[" + join(items, ",") + "]";
  }

 private:
  struct Group {
    int64_t sites = 0, stale_sites = 0;
    std::map<std::string_view, std::map<std::string, int64_t>> counts;
  };
  const Kind& kind_;
  std::map<std::string, Group> groups_;
  size_t values_ = 0;
};

}  // namespace

Result<std::unique_ptr<Answer>> Answer::make(std::string_view form, const Kind& kind, size_t limit, WallTime now) {
  std::unique_ptr<Answer> answer;
  if (form.empty()) answer = std::make_unique<ObjectsAnswer>(kind, limit);
  else if (form == "table" || form == "wide") answer = std::make_unique<TableAnswer>(kind, limit, form == "wide", now);
  else if (form == "summary") answer = std::make_unique<SummaryAnswer>(kind);
  else return Error(Reason::kBadRequest, "as must be table, wide or summary, not " + in_quotes(form));
  return answer;
}

}  // namespace skerry::inventory
