#include "control/controllers/not_honoured_events.h"

#include "control/controllers/object_util.h"
#include "kube/api/not_honoured.h"
#include "kube/api/pod_traits.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

// Events live for an hour after their last change.
constexpr seconds kRenewAfter{50 * 60};
constexpr size_t kLongestMessage = 1024, kLongestName = 240;

// Services and PersistentVolumes count no generations, and annotations are in none.
bool may_ask_for_more(const api::Resource& row, const api::Object& before, const api::Object& after) {
  return before.meta().uid != after.meta().uid || before.meta().generation != after.meta().generation ||
         (after.meta().generation == 0 && !row.is("", "Pod"));
}

}  // namespace

Json not_honoured_event(const api::Resource& row, const api::Object& object, const std::string& now) {
  const api::Meta& meta = object.meta();
  const auto found = api::not_honoured(row, object.json());
  if (found.empty()) return nullptr;
  std::string message = join(found, "; ");
  if (message.size() > kLongestMessage) message = message.substr(0, kLongestMessage - 3) + "...";
  const std::string ns = meta.ns.empty() ? "default" : meta.ns;
  // Some kinds may be called what events may not ("fe80::1").
  std::string name = meta.name.substr(0, kLongestName);
  while (!name.empty() && (name.back() == '-' || name.back() == '.')) name.pop_back();
  if (!is_dns_subdomain(name)) name = to_lower(row.kind);
  Json about = {{"apiVersion", row.api_version()}, {"kind", row.kind}, {"name", meta.name}, {"uid", meta.uid}};
  if (!meta.ns.empty()) about["namespace"] = meta.ns;
  return {{"apiVersion", "v1"},
          {"kind", "Event"},
          {"metadata", {{"name", name + "." + safe_hash(meta.uid + message)}, {"namespace", ns}}},
          {"involvedObject", std::move(about)},
          {"type", "Warning"},
          {"reason", row.acted_on ? "NotHonoured" : "NotActedOn"},
          {"message", message},
          {"source", {{"component", "skerry"}}},
          {"reportingComponent", "skerry"},
          {"firstTimestamp", now},
          {"lastTimestamp", now},
          {"count", 1}};
}

NotHonouredEvents::NotHonouredEvents(Context& context) : Part(context, "not-honoured") {
  for (auto& row : context.catalog.all()) {
    if (!row->stored || row->stored_as || !row->allows(api::Verb::kWatch) || !api::may_be_not_honoured(*row)) continue;
    const std::string kind = row->group_resource();
    if (!rows_.emplace(kind, row).second) continue;
    cache(row->gvr()).add_handler([this, kind, row](auto& before, auto& after) {
      if (!after || (before && !may_ask_for_more(*row, *before, *after))) return;
      if (before || !api::is_known_to_lack(*after, api::PodTrait::kNotHonoured))
        queue_.enqueue(kind + "|" + after->key());
    });
  }
}

Result<Outcome> NotHonouredEvents::reconcile(const Key& key) {
  const size_t bar = key.find('|');
  const api::ResourcePtr& row = rows_.at(key.substr(0, bar));
  api::ObjectPtr object = cache(row->gvr()).get(key.substr(bar + 1));
  if (!object || object->meta().deleting) {
    told_.forget(key);
    return Outcome{};
  }
  // Of what a workload makes only the pods speak for themselves.
  if (object->meta().controller() != nullptr && !row->is("", "Pod")) return Outcome{};
  const std::string now = now_text();
  Json event = not_honoured_event(*row, *object, now);
  if (event.is_null()) return Outcome{};
  const std::string ns = event["metadata"]["namespace"], name = event["metadata"]["name"];
  auto there = client().get(api::kEvents, ns, name);
  if (there) {
    const Json old = (*there)->json();
    const std::string last = json::str(old, "lastTimestamp");
    const seconds age(told_.now_beside(key, last, clock()) - time_s(old, {"lastTimestamp"}).value_or(0));
    if (age < kRenewAfter) return Outcome{kRenewAfter - age};
    auto renewed = client().patch(api::kEvents, ns, name, api::PatchType::kMerge, {{"lastTimestamp", now}});
    if (!renewed && !renewed.error().is(Reason::kNotFound)) return renewed.error();
    told_.now_beside(key, now, clock());
    if (renewed) return Outcome{kRenewAfter};
  } else if (!there.error().is(Reason::kNotFound)) {
    return there.error();
  }
  auto made = client().create(api::kEvents, ns, std::move(event));
  if (!made && (made.error().is(Reason::kNotFound) || is_namespace_terminating(made.error()))) return Outcome{};
  if (!made && !made.error().is(Reason::kAlreadyExists)) return made.error();
  told_.now_beside(key, now, clock());
  return Outcome{kRenewAfter};
}

}  // namespace skerry::controllers
