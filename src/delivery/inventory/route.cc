#include "delivery/inventory/route.h"

#include <algorithm>
#include <set>

#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/hub/site_rights.h"
#include "delivery/inventory/answer.h"
#include "delivery/inventory/filter.h"
#include "lib/base/strings.h"

namespace skerry::inventory {
namespace {

using Sites = std::vector<api::ObjectPtr>;

constexpr int64_t kMaxPageItems = 20'000;

api::Request inventory_access() {
  api::Request request;
  request.gvr = fleet::sites_gvr();
  request.subresource = "inventory";
  return request;
}

// In the order of their names. A user who may read only some sites learns nothing about the others.
Result<Sites> readable_sites(const Collector& collector, const client::RouteCall& call) {
  Sites sites = collector.sites();
  std::ranges::sort(sites, {}, [](const api::ObjectPtr& site) -> const std::string& { return site->meta().name; });
  api::Request audited = inventory_access();
  if (!call.is_allowed(audited))
    std::erase_if(sites, [&](const api::ObjectPtr& site) {
      auto allowed = fleet::allowed_for_site(call, inventory_access(), site->meta().name, site->meta().labels);
      if (!allowed) return true;
      if (audited.name.empty()) audited = std::move(*allowed);
      return false;
    });
  TRY(call.authorize(audited));
  return sites;
}

// A requirement of `selector` applies to sites if any site has its key, and otherwise to objects. Returns the
// keys that no site has.
Result<std::vector<std::string>> apply_selectors(const http::Query& query, Sites& sites, ObjectFilter& filter) {
  std::vector<api::LabelSelector> of_sites = TRY(split_selector(query.get("siteSelector")));
  filter.labels = TRY(split_selector(query.get("labelSelector")));
  const std::vector<api::LabelSelector> of_either = TRY(split_selector(query.get("selector")));
  std::vector<std::string> unknown;
  for (const api::LabelSelector& part : of_either) {
    const bool is_site_label = std::ranges::any_of(sites, [&](const api::ObjectPtr& site) {
      return api::find_label(site->meta().labels, part.requirements().front().key) != nullptr;
    });
    (is_site_label ? of_sites : filter.labels).push_back(part);
    if (!is_site_label) unknown.push_back(part.requirements().front().key);
  }
  const std::string name = query.get("site");
  std::erase_if(sites, [&](const api::ObjectPtr& site) {
    return (!name.empty() && site->meta().name != name) ||
           !std::ranges::all_of(of_sites,
                                [&](const api::LabelSelector& part) { return part.matches(site->meta().labels); });
  });
  return unknown;
}

// The sites whose part of an answer is not current or not complete.
struct CoverageLists {
  void note(const std::string& name, const SiteCoverage& coverage) {
    if (!coverage.stored) not_reported.insert(name);
    if (coverage.stored && coverage.stale) stale.insert(name);
    if (coverage.stored && coverage.stored->truncated) truncated.insert(name);
    if (coverage.unsupported) unsupported.insert(name);
    if (coverage.rejected) rejected.insert(name);
  }

  Json describe(size_t selected) const {
    return {{"selected", selected},       {"stale", stale},         {"notReported", not_reported},
            {"unsupported", unsupported}, {"truncated", truncated}, {"rejected", rejected}};
  }

  std::set<std::string> stale, not_reported, unsupported, truncated, rejected;
};

// Reads one site at a time. Returns where the next page begins, as "SITE/NAMESPACE/NAME", or "" after the last page.
Result<std::string> fill_answer(Collector& collector, const Sites& sites, const ObjectFilter& filter,
                                const std::string& from, Answer& answer, CoverageLists& lists) {
  const std::string first_site = from.substr(0, from.find('/'));
  for (const api::ObjectPtr& object : sites) {
    const std::string& name = object->meta().name;
    if (name < first_site) continue;
    SiteCoverage coverage = collector.coverage(*object);
    std::optional<std::string> lines;
    if (coverage.stored) lines = TRY(collector.objects(name, *filter.kind));
    if (!lines) coverage.stored.reset();
    lists.note(name, coverage);
    if (!lines || !coverage.stored) continue;
    const AnswerSite site{name, coverage.stored->reported, coverage.stale};
    for (const std::string_view line : split(*lines, '\n')) {
      if (line.empty() || (name == first_site && name + "/" + key_of(line) < from) || !filter.matches(line)) continue;
      if (answer.is_full()) return name + "/" + key_of(line);
      TRY(answer.add(site, line));
    }
  }
  return std::string();
}

Status serve_query(Collector& collector, const client::RouteCall& call) {
  Sites sites = TRY(readable_sites(collector, call));
  TRY(collector.opened());
  const http::Query query = call.request.query();
  ObjectFilter filter{TRY(find_kind(query.get("resource", "pods"))), query.get("namespace"), query.get("name")};
  TRY(filter.set_fields(query.get("fieldSelector")));
  TRY(filter.set_image(query.get("image")));
  const std::vector<std::string> unknown_labels = TRY(apply_selectors(query, sites, filter));
  const int64_t limit = parse_int(query.get("limit", "0")).value_or(-1);
  if (limit < 0) return Error(Reason::kBadRequest, "limit must be a number that is not negative");
  const auto from = base64url_decode(query.get("continue"));
  if (!from) return Error(Reason::kBadRequest, "the continue token is not valid");
  const auto page_items = static_cast<size_t>(limit == 0 ? kMaxPageItems : std::min(limit, kMaxPageItems));
  const auto answer = TRY(Answer::make(query.get("as"), *filter.kind, page_items, SystemClock().now()));

  // The first page describes all sites. Each page describes its own too, because a report may be lost between pages.
  CoverageLists lists;
  if (from->empty())
    for (const api::ObjectPtr& site : sites) lists.note(site->meta().name, collector.coverage(*site));
  const std::string next = TRY(fill_answer(collector, sites, filter, *from, *answer, lists));
  Json coverage = lists.describe(sites.size());
  if (!unknown_labels.empty()) coverage["unknownLabels"] = unknown_labels;
  if (!call.is_allowed(inventory_access())) coverage["restricted"] = true;
  std::string body = "{\"sites\":" + json::dump(coverage) + ",";
  if (!next.empty()) body += "\"continue\":\"" + base64url_encode(next) + "\",";
  body += answer->finish() + "}";
  call.writer.send(200, "application/json", std::move(body));
  return {};
}

}  // namespace

client::ApiRoute inventory_route(std::shared_ptr<Collector::Slot> slot) {
  return {.path = kInventoryPath,
          .on_leader = true,
          .serve = [slot = std::move(slot)](const client::RouteCall& call) -> Status {
            if (call.request.path != kInventoryPath) return Error(Reason::kNotFound, "the inventory has no such path");
            if (call.request.method != "GET") return Error(Reason::kMethodNotAllowed, "the inventory allows only GET");
            return slot->call([&](Collector& collector) { return serve_query(collector, call); });
          }};
}

}  // namespace skerry::inventory
