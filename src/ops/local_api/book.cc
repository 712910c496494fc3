#include "ops/local_api/book.h"

#include <algorithm>
#include <optional>

#include "kube/api/catalog.h"
#include "kube/api/on_site.h"
#include "kube/auth/certificates.h"
#include "lib/base/strings.h"
#include "lib/http/gzip.h"

namespace skerry::onsite {
namespace {

constexpr const char* kStateNames[] = {"Unheard", "Pending", "Conflict", "Merged", "Done", "Discarded"};
constexpr size_t kClosedKept = 10, kMostStepsOfPath = 32, kMostBytesKnown = 16 << 20;
constexpr int64_t kHighestNumber = int64_t{1} << 50;

// What makes an object the one it is, and its status, are not changed this way.
bool may_be_changed(const Path& path) {
  if (path.empty() || path.size() > kMostStepsOfPath) return false;
  for (const std::string& step : path)
    if (!step.starts_with("f:") && !step.starts_with("k:")) return false;
  if (path[0] == "f:metadata") return path.size() > 1 && (path[1] == "f:labels" || path[1] == "f:annotations");
  return (path[0] == "f:spec" && path.size() > 1) || path[0] == "f:data" || path[0] == "f:binaryData";
}

std::optional<Change> read_change(const Json& entry) {
  Change c;
  const Json& said = c.said = json::find(entry, "change");
  const std::string resource = json::str(said, "resource");
  c.gvr = {resource == "configmaps" || resource == "pods" ? "" : "apps", "v1", resource};
  c.book = json::str(said, "book");
  c.number = json::integer(said, "number");
  c.ns = json::str(said, "namespace");
  c.name = json::str(said, "name");
  c.uid = json::str(said, "uid");
  c.by = json::str(said, "by");
  c.pod = json::str(said, "pod");
  c.pod_uid = json::str(said, "podUID");
  for (const Json& field : json::list_of(said, "fields")) {
    c.fields.push_back({json::strings(json::find(field, "path")), json::find(field, "from"), json::find(field, "to")});
    if (!may_be_changed(c.fields.back().path)) return std::nullopt;
  }
  c.at = json::str(entry, "at").substr(0, 30);
  c.certificate = json::str(entry, "certificate");
  c.signature = json::str(entry, "signature");
  c.unlimited = json::boolean(entry, "unlimited");
  const bool deletes = !c.pod.empty();
  if (json::integer(said, "version") != 1 || c.number < 1 || c.number > kHighestNumber || !is_dns_label(c.ns) ||
      !is_dns_subdomain(c.name) || deletes != c.fields.empty() ||
      (deletes && (c.pod_uid.empty() || !is_dns_subdomain(c.pod))) ||
      !(is_workload(c.gvr) || c.gvr == (deletes ? api::kPods : api::kConfigMaps)))
    return std::nullopt;
  return c;
}

Json entry_of(const Change& change) {
  Json entry;
  entry["change"] = change.said;
  entry["at"] = change.at;
  if (change.unlimited) entry["unlimited"] = true;
  if (change.certificate.empty()) return entry;
  entry["certificate"] = change.certificate;
  entry["signature"] = change.signature;
  return entry;
}

}  // namespace

const char* state_name(State state) { return kStateNames[static_cast<size_t>(state)]; }

void Change::say() {
  said = Json::object();
  said["version"] = 1;
  said["number"] = number;
  const std::pair<const char*, const std::string*> texts[] = {
      {"book", &book}, {"resource", &gvr.resource}, {"namespace", &ns}, {"name", &name}, {"uid", &uid}, {"by", &by},
      {"pod", &pod},   {"podUID", &pod_uid}};
  for (auto [key, text] : texts)
    if (!text->empty()) said[key] = *text;
  for (const Field& field : fields) {
    Json& one = said["fields"].emplace_back();
    one["path"] = field.path;
    one["from"] = field.from;
    one["to"] = field.to;
  }
}

std::string Change::digest() const { return auth::sha256_hex(json::dump(said)); }

std::string Change::text() const {
  std::string line = gvr.resource + "/" + name + " by " + by + " at " + at + ": " +
                     (pod.empty() ? fields_text(fields) : "pod " + pod + " deleted");
  for (char& c : line)
    if (c < ' ' || c > '~') c = '?';
  return line;
}

Changes read_changes(const std::string& text) {
  Changes all;
  if (text.size() > api::on_site::kMostBytesOfChanges) return all;
  const Json list = json::parse_json(text).value_or(Json());
  for (const Json& entry : json::array_or_empty(list))
    if (auto change = read_change(entry);
        change && all.size() < kMostChanges && (!change->certificate.empty() || change->by == "root"))
      all.push_back(std::move(*change));
  return all;
}

std::string write_changes(const Changes& changes) {
  Json list;
  for (const Change& change : changes) list.push_back(entry_of(change));
  return changes.empty() ? "" : json::dump(list);
}

Ledger Ledger::of(const Json& book) {
  const Json all = json::parse_json(json::str(book, {"data", "ledger"})).value_or(Json());
  Ledger ledger{json::integer(all, "through"), json::integer(all, "lastID"), {}};
  for (const Json& entry : json::list_of(all, "changes")) {
    auto change = read_change(entry);
    if (!change) continue;
    change->id = json::integer(entry, "id");
    for (size_t i = 0; i < std::size(kStateNames); ++i)
      if (json::str(entry, "state") == kStateNames[i]) change->state = static_cast<State>(i);
    change->why = json::str(entry, "why");
    change->first_use = json::boolean(entry, "firstUse");
    change->merged_s = json::integer(entry, "merged");
    ledger.changes.push_back(std::move(*change));
  }
  return ledger;
}

void Ledger::write_to(Json& book) const {
  if (last_id == 0) return;
  Json all;
  all["through"] = through;
  all["lastID"] = last_id;
  for (const Change& change : changes) {
    Json& entry = all["changes"].emplace_back(entry_of(change));
    entry["id"] = change.id;
    entry["state"] = state_name(change.state);
    entry["why"] = change.why;
    entry["firstUse"] = change.first_use;
    entry["merged"] = change.merged_s;
    if (change.state > State::kConflict) entry.erase("certificate"), entry.erase("signature");
  }
  book["data"]["ledger"] = json::dump(all);
}

const Change* Ledger::find(const Change& change) const {
  for (const Change& mine : changes)
    if (mine.said == change.said) return &mine;
  return nullptr;
}

void Ledger::take_in(const Changes& of_node, const std::string& book_uid) {
  size_t closed = 0, closed_bytes = 0, count = 0, bytes = 0;
  for (size_t i = changes.size(); i-- > 0;) {
    Change& mine = changes[i];
    const bool held = std::ranges::any_of(of_node, [&](const Change& c) { return c.said == mine.said; });
    if (mine.state == State::kMerged && !held) mine.state = State::kDone;
    const size_t size = json::dump(entry_of(mine)).size();
    if (!mine.is_closed() || held) ++count, bytes += size;
    else if (++closed > kClosedKept || (closed_bytes += size) > api::on_site::kMostBytesOfChanges / 8)
      changes.erase(changes.begin() + static_cast<long>(i));
  }
  for (Change change : of_node) {
    if (find(change)) continue;
    bytes += json::dump(entry_of(change)).size();
    if (++count > kMostChanges || bytes > api::on_site::kMostBytesOfChanges) break;
    change.id = ++last_id;
    change.state = State::kPending;
    change.first_use = change.book == book_uid && change.number > through;
    if (change.first_use) through = change.number;
    changes.push_back(std::move(change));
  }
}

Json known_in(const Json& book) {
  const std::string packed = base64_decode(json::str(book, {"binaryData", "known"})).value_or("");
  return json::parse_json(http::gunzip(packed, kMostBytesKnown).value_or("")).value_or(Json());
}

std::string pack_known(const Json& known) {
  const Bytes text = make_bytes(json::dump(known));
  return base64_encode(http::gzip({&text, 1}, 6));
}

bool is_workload(const api::Gvr& gvr) {
  return gvr == api::kDeployments || gvr == api::kDaemonSets || gvr == api::kStatefulSets;
}

const api::Resource& row_of(const api::Gvr& gvr) { return *api::Catalog().find(gvr); }  // constant data
api::MergeType type_of(const api::Gvr& gvr) { return api::MergeType(*row_of(gvr).schema); }
api::Gvr gvr_of_kind(const std::string& kind) { return {"apps", "v1", to_lower(kind) + "s"}; }

}  // namespace skerry::onsite
