#include "delivery/inventory/collector.h"

#include "delivery/fleet/hub/door.h"
#include "lib/base/log.h"
#include "lib/os/files.h"

namespace skerry::inventory {
namespace {

constexpr size_t kMaxPendingBytes = 32 << 20;
// After a report, a site waits this many times as long as the hub worked on it, so that none can occupy the writer.
constexpr int kWaitPerWork = 20;
constexpr int kBusyRetrySeconds = 30, kRejectedRetrySeconds = 600;

Status open_in(ReportDatabase& database, const std::string& directory) {
  TRY(os::make_dirs(directory, 0700));
  return database.open(directory + "/inventory.db");
}

}  // namespace

Collector::Collector(client::AddOnContext& context, std::shared_ptr<Slot> slot)
    : clock_(context.clock),
      slot_(std::move(slot)),
      sites_(context.caches.of(fleet::sites_gvr())),
      opened_(open_in(database_, context.server_dir + "/hub/inventory")),
      writer_(1, context.clock, "inventory") {
  if (!opened_) LOG_WARN("inventory", "the hub runs without an inventory: " << opened_.error().message);
  sites_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (before && (!after || after->meta().uid != before->meta().uid))
      writer_.post([this, name = before->meta().name] { forget_if_deleted(name); });
  });
}

void Collector::start() {
  writer_.post([this] {
    for (const auto& [name, stored] : database_.sites()) forget_if_deleted(name);
  });
  slot_->set(*this);
}

void Collector::stop() {
  slot_->clear();
  writer_.stop();
}

void Collector::remove_report(const std::string& name) {
  if (const Status removed = database_.remove(name); !removed)
    LOG_WARN("inventory", "cannot remove the inventory of site " << name << ": " << removed.error().message);
}

Result<std::optional<std::string>> Collector::objects(const std::string& site, const Kind& kind) {
  auto lines = database_.objects(site, kind);
  if (lines) return std::optional(std::move(*lines));
  if (!lines.error().is(Reason::kInternalError)) return lines.error();
  LOG_WARN("inventory", "discarding the inventory of site " << site << ": " << lines.error().message);
  writer_.post([this, site] { request_full_report(site); });
  return std::optional<std::string>();
}

void Collector::request_full_report(const std::string& name) {
  remove_report(name);
  auto links = links_.lock();
  const auto link = links->by_site.find(name);
  // The answer to a waiting report has the same effect.
  if (link == links->by_site.end() || link->second.pending || link->second.unsupported) return;
  if (const auto visit = link->second.visit.lock())
    visit->send(fleet::FrameType::kInventoryRequest, json::dump(Json{{"version", ""}, {"retrySeconds", 0}}));
}

void Collector::forget_if_deleted(const std::string& name) {
  const api::ObjectPtr site = sites_.get(name);
  if (const auto stored = database_.site(name); stored && (!site || site->meta().uid != stored->uid))
    remove_report(name);
  auto links = links_.lock();
  const auto link = links->by_site.find(name);
  if (site || link == links->by_site.end()) return;
  if (link->second.pending) links->pending_bytes -= link->second.pending->size();
  links->by_site.erase(link);
}

std::string Collector::stored_version(const std::string& name) const {
  return database_.site(name).value_or(StoredSite()).version;
}

void Collector::connected(const std::shared_ptr<fleet::Visit>& visit, Json& welcome) {
  if (!opened_) return;
  const std::string& name = visit->occasion.site;
  auto links = links_.lock();
  Link& link = links->by_site[name];
  link.visit = visit;
  link.confirmed = false;
  link.unsupported = !visit->features.contains(kFeatureName);
  if (link.pending) links->pending_bytes -= std::exchange(*link.pending, {}).size();
  // A site that was rolled back would never correct its report.
  if (link.unsupported) writer_.post([this, name] { remove_report(name); });
  else welcome[kFeatureName] = stored_version(name);
}

Status Collector::receive(const std::shared_ptr<fleet::Visit>& visit, const fleet::Frame& frame) {
  const std::string& name = visit->occasion.site;
  auto links = links_.lock();
  Link& link = links->by_site[name];
  if (!opened_ || link.unsupported || frame.body.empty() || (link.pending && !link.pending->empty()))
    return Error(Reason::kBadRequest, "the site sent an inventory report that the hub did not expect");
  link.visit = visit;
  if (links->pending_bytes + frame.body.size() > kMaxPendingBytes) {
    link.confirmed = false;
    visit->send(fleet::FrameType::kInventoryRequest,
                json::dump(Json{{"version", stored_version(name)}, {"retrySeconds", kBusyRetrySeconds}}));
    return {};
  }
  links->pending_bytes += frame.body.size();
  if (!std::exchange(link.pending, frame.body))
    writer_.post_after(std::max<std::chrono::nanoseconds>(link.next_turn - clock_.mono(), {}),
                       [this, name] { process(name); });
  return {};
}

Status Collector::store(const std::string& name, std::string_view body, int64_t& hold_s) {
  const api::ObjectPtr site = sites_.get(name);
  if (!site) return Error(Reason::kConflict, "the site has only just registered");
  const auto report = Report::parse(body);
  if (!report) return Error(Reason::kBadRequest, report.error().message);
  hold_s = report->hold_s;
  return database_.apply(name, site->meta().uid, *report, clock_.now());
}

void Collector::process(const std::string& name) {
  std::string body;
  std::shared_ptr<fleet::Visit> visit;
  {
    auto links = links_.lock();
    const auto link = links->by_site.find(name);
    if (link == links->by_site.end()) return;
    body = std::exchange(link->second.pending, std::nullopt).value_or("");
    links->pending_bytes -= body.size();
    visit = link->second.visit.lock();
  }
  if (body.empty() || !visit || visit->stream->closed()) return;

  const MonoTime began = clock_.mono();
  int64_t hold_s = 0;
  const Status stored = store(name, body, hold_s);
  const bool rejected = !stored && stored.error().is(Reason::kBadRequest);
  Json answer{{"version", stored || !stored.error().is(Reason::kInternalError) ? stored_version(name) : ""}};
  if (!stored)
    answer["retrySeconds"] = stored.error().is(Reason::kConflict) ? 0
                             : rejected                           ? kRejectedRetrySeconds
                                                                  : kBusyRetrySeconds;
  if (rejected) answer["error"] = stored.error().message.substr(0, kMaxValueBytes);

  auto links = links_.lock();
  Link& link = links->by_site[name];
  if (!stored && !stored.error().is(Reason::kConflict) && !(rejected && link.rejected))
    LOG_WARN("inventory",
             "cannot store the inventory of site " << name << ": " << stored.error().message.substr(0, kMaxValueBytes));
  const MonoTime now = clock_.mono();
  link.next_turn = now + kWaitPerWork * (now - began);
  link.held_until = now + seconds(hold_s);
  link.confirmed = stored && link.visit.lock() == visit;
  if (stored || rejected) link.rejected = rejected;
  visit->send(fleet::FrameType::kInventoryRequest, json::dump(answer));
}

SiteCoverage Collector::coverage(const api::Object& site) const {
  SiteCoverage out{database_.site(site.meta().name)};
  if (out.stored && out.stored->uid != site.meta().uid) out.stored.reset();
  const bool is_offline = value_at(*site.bytes(), "status.state") == "Offline";
  auto links = links_.lock();
  const auto found = links->by_site.find(site.meta().name);
  if (found == links->by_site.end()) return out;
  const Link& link = found->second;
  const auto visit = link.visit.lock();
  out.stale = is_offline || !link.confirmed || !visit || visit->stream->closed() || clock_.mono() < link.held_until;
  out.rejected = link.rejected;
  out.unsupported = link.unsupported;
  return out;
}

}  // namespace skerry::inventory
