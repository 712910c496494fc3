#include "delivery/fleet/commits/commit.h"

#include "delivery/fleet/commits/submodules.h"
#include "delivery/fleet/layout/fleet_file.h"
#include "delivery/fleet/protocol/remotes.h"
#include "delivery/gitops/expansion/withheld_files.h"
#include "delivery/gitops/sources/remote_cache.h"
#include "delivery/gitops/sources/remote_origin.h"
#include "lib/tree/missing.h"

namespace skerry::fleet {
namespace {

using gitops::FetchRequest;
using gitops::FetchResult;

constexpr char kImagesPart[] = "images", kResolvedMark[] = "resolved";
constexpr size_t kMostUnreachableServers = 8;

bool falls_back_to_sites(const FetchRequest& request, const Origins::Attempt& attempt) {
  const Error& error = attempt.fetched.error();
  if (request.fallback != FetchRequest::Fallback::kWithoutCredentials)
    return request.fallback == FetchRequest::Fallback::kAlways;
  const bool uses_ssh = request.origin.kind == source::Origin::Kind::kGit && !request.origin.url.starts_with("http");
  return error.is(Reason::kUnauthorized) || (uses_ssh && !attempt.had_credentials);
}

bool has_site_values(const tree::Tree& commit, const std::string& fleet_file) {
  const auto parsed = FleetFile::parse(fleet_file, commit.read(fleet_file).value_or(""));
  return parsed && !parsed->site_values.empty();
}

}  // namespace

Result<std::shared_ptr<Commit>> Commit::open(Services services, const std::string& revision) {
  const auto root = services.store.get(revision);
  if (!root) return Error(root.error().reason, "the hub does not have the files of " + revision);
  const auto mark = services.store.get(CommitStore::part_name(revision, kResolvedMark));
  if (!mark && !mark.error().is(Reason::kNotFound)) return mark.error();
  auto commit = std::make_shared<Commit>(
      services,
      Draft{.revision = revision, .file = root->note, .files = root->files, .full_revision = mark ? mark->note : ""});
  commit->is_saved_ = true;
  commit->is_legacy_ = !mark;
  if (services.images == nullptr) return commit;
  const MutexLock lock(commit->mutex_);
  commit->images_ = TRY(stored_images(services.store, revision));
  return commit;
}

// The commit itself is last, so that it is never found without its parts.
Status Commit::save() {
  forget_failures();
  const MutexLock fetching(fetching_);
  const MutexLock lock(mutex_);

  for (const auto& entry : parts_) TRY(store(entry.second));
  if (!images_.empty()) TRY(store_images(images_));
  TRY(record_left_out(services_.store, revision(), files()));
  TRY(services_.store.put(CommitStore::part_name(revision(), kResolvedMark), {.note = full_revision()}));
  TRY(services_.store.put(revision(), {files(), file()}));
  is_saved_ = true;
  return {};
}

std::string Commit::key_of(const FetchRequest& request) {
  const Json access = Json::array({request.tenant, request.is_anonymous, static_cast<int>(request.fallback),
                                   request.interval.count() > 0, request.origin.keys});
  return tree::digest_of(gitops::origin_key(request.origin) + json::dump(access))
      .substr(0, CommitStore::kPartKeyLength);
}

std::optional<Commit::Part> Commit::known_part(const std::string& key) const {
  const MutexLock lock(mutex_);
  const auto known = parts_.find(key);
  return known == parts_.end() ? std::nullopt : std::optional(known->second);
}

// It may be any branch or mirror of the fleet's repository.
Result<Commit::Part> Commit::part_with(const FetchRequest& request, source::Snapshot snapshot, bool is_own) const {
  const tree::Tree whole = snapshot.tree;
  snapshot.tree = TRY(without_site_values(whole, whole, file()));
  if (!is_own && TRY(services_.origins->is_own_repository(request.origin)))
    snapshot.tree = TRY(without_site_values(snapshot.tree, files(), file()));
  // A site can clone it by itself, so the expansion has to find out whether it needs the values.
  snapshot.tree = gitops::with_stubs(snapshot.tree, whole, file());
  return Part{request, FetchResult{std::move(snapshot)}, is_own};
}

Result<Commit::Part> Commit::load(const std::string& of_revision, const FetchRequest& request) const {
  const CommitStore::Entry entry =
      TRY(services_.store.get_complete(CommitStore::part_name(of_revision, key_of(request))));
  const Json note = TRY(json::parse_json(entry.note));
  if (note.contains("own")) return part_with(request, {files()}, /*is_own=*/true);
  if (note.contains("whyNot")) return Part{request, FetchResult{.why_not = json::str(note, "whyNot")}};
  return Part{.request = request,
              .result = FetchResult{described_snapshot(note, entry.files)},
              .is_fixed = note.contains("fixed")};
}

Status Commit::store(const Part& part) const {
  const std::string name = CommitStore::part_name(revision(), key_of(part.request));
  const auto& files = part.result->files;
  if (part.is_own) return services_.store.put(name, {.note = R"({"own":true})"});
  if (!files) return services_.store.put(name, {.note = json::dump(Json{{"whyNot", part.result->why_not}})});
  Json note = describe_snapshot(*files);
  if (part.is_fixed) note["fixed"] = true;
  const std::string description = json::dump(note);
  if (!gitops::names_one_revision(part.request.origin))
    TRY(services_.store.record_version(revision(), key_of(part.request), description));
  return services_.store.put(name, {files->tree, description});
}

// For a known version whose files the hub lacks or has lost.
Result<Commit::Part> Commit::download_again(const FetchRequest& request, const Json& description) const {
  FetchRequest exact = request;
  gitops::select_revision(exact.origin, json::str(description, "revision"));
  const source::Fetched fetched = TRY(services_.origins->fetch(exact, "").fetched);
  return part_with(request, described_snapshot(description, fetched.snapshot.value().tree));
}

// Whether the sites of an upgraded fleet go on fetching it themselves if the hub cannot.
Result<bool> Commit::stays_with_sites(const FetchRequest& request) const {
  if (request.is_for_hub || !TRY(services_.site_servers->may_be_for_sites(request.origin.url))) return false;
  if (about_.previous.empty() || is_saved_) return true;
  const auto previous = services_.store.get(about_.previous);
  return !previous || !introduces_server(previous->files, files(), request.origin.url);
}

// Each site may have a server of its own, and each attempt may last until a timeout.
Origins::Attempt Commit::try_origin(const FetchRequest& request, const std::string& known, bool is_optional) {
  if (!is_optional) return services_.origins->fetch(request, known);
  const std::string server = gitops::server_of_repository(request.origin.url);
  if (const auto failed = unreachable_.find(server); failed != unreachable_.end()) return {failed->second};
  if (unreachable_.size() >= kMostUnreachableServers)
    return {Error(Reason::kServiceUnavailable, "it has not tried, after failing to reach " +
                                                   std::to_string(kMostUnreachableServers) + " other servers")};
  Origins::Attempt attempt = services_.origins->fetch(request, known);
  if (!attempt.fetched && gitops::is_outage(attempt.fetched.error()))
    unreachable_.emplace(server, attempt.fetched.error());
  return attempt;
}

// The same revision, if a submodule that it lacks can be fetched now.
std::optional<Commit::Part> Commit::more_complete(const Part& part) const {
  const source::Snapshot& had = *part.result->files;
  if (tree::missing_submodules(had.tree).empty()) return std::nullopt;
  Result<Part> again = download_again(part.request, describe_snapshot(had));
  if (!again || !has_gained_submodule(had.tree, again->result->files->tree)) return std::nullopt;
  return std::move(*again);
}

// Nothing unless the request is for the fleet's own repository, and needs no ordinary fetch.
Result<std::optional<Commit::Part>> Commit::own_part(const FetchRequest& request) const {
  std::optional<Part> part;
  if (request.is_anonymous) return part;
  // Sites that have cloned it themselves may read their values from it, and the hub's copy has none.
  if (TRY(services_.origins->is_own_repository(request.origin)) && has_site_values(files(), file()) &&
      TRY(stays_with_sites(request)))
    return std::optional(Part{request, FetchResult{.why_not = gitops::kLacksSiteValues}});
  const Origins::Own own = TRY(services_.origins->is_own(request.origin, files()));
  if (own == Origins::Own::kSameFiles) {
    part = TRY(part_with(request, {files()}, /*is_own=*/true));
  } else if (own == Origins::Own::kOtherSubmodules && !is_legacy_) {
    part = TRY(download_again(request, describe_snapshot({.revision = full_revision()})));
    part->is_fixed = true;
  }
  if (part && !request.is_for_hub) TRY(services_.site_servers->note_reached(request.origin.url));
  return part;
}

// Only a fetch shows whether HEAD is the fleet's branch. If so, following it separately would mix two commits.
Result<Commit::Part> Commit::own_part_for_head(const Part& fetched) const {
  FetchRequest named = fetched.request;
  if (named.origin.kind != source::Origin::Kind::kGit || (!named.origin.ref.empty() && named.origin.ref != "HEAD"))
    return fetched;
  const std::string& revision = fetched.result->files->revision;
  named.origin.ref = revision.substr(0, revision.rfind('@'));
  Part part = TRY(own_part(named)).value_or(fetched);
  part.request = fetched.request;
  return part;
}

Result<Commit::Part> Commit::download(const FetchRequest& request) {
  if (services_.origins == nullptr) return Error(Reason::kInvalid, "nothing can be fetched here");
  if (std::optional<Part> own = TRY(own_part(request))) return std::move(*own);
  if (const auto moved = about_.moved.find(key_of(request)); moved != about_.moved.end()) {
    const Part part = TRY(part_with(request, moved->second));
    return more_complete(part).value_or(part);
  }

  const std::string recorded = TRY(services_.store.recorded_version(revision(), key_of(request)));
  if (!recorded.empty()) return download_again(request, TRY(json::parse_json(recorded)));

  Result<Part> earlier = load(about_.previous, request);
  const bool has_earlier = earlier && !earlier->is_own && earlier->result->files;
  if (has_earlier) earlier = more_complete(*earlier).value_or(*earlier);
  if (has_earlier && (!about_.moved.empty() || gitops::names_one_revision(request.origin))) return earlier;
  const bool is_optional = !has_earlier && TRY(stays_with_sites(request));
  const Origins::Attempt attempt =
      try_origin(request, has_earlier ? earlier->result->files->revision : "", is_optional);
  if (attempt.fetched) {
    TRY(services_.site_servers->note_reached(request.origin.url));
    const Result<Part> part = attempt.fetched->snapshot ? part_with(request, *attempt.fetched->snapshot) : earlier;
    return part ? own_part_for_head(*part) : part;
  }
  // A full disk is no reason to leave it to the sites for the life of this commit.
  if (attempt.fetched.error().is(Reason::kInternalError) && request.tenant.empty()) return attempt.fetched.error();
  if (!is_optional && !falls_back_to_sites(request, attempt)) return attempt.fetched.error();
  if (!has_earlier) return Part{request, FetchResult{.why_not = "the hub cannot: " + attempt.fetched.error().message}};
  // The sites have relied on the hub for it so far, and may have no way to fetch it.
  return request.fallback == FetchRequest::Fallback::kAlways ? earlier : attempt.fetched.error();
}

Result<FetchResult> Commit::resolve(const FetchRequest& request) {
  Result<Part> part = load(revision(), request);
  if (!part && part.error().is(Reason::kNotFound)) {
    part = download(request);
    if (part && part->result->files && !tree::missing_submodules(part->result->files->tree).empty())
      if (const Result<Part> earlier = load(about_.previous, request); earlier && earlier->result->files)
        part->result->files->tree = tree::mark_lost(part->result->files->tree, earlier->result->files->tree);
    if (const Status stored = part && is_saved_ ? store(*part) : Status(); !stored) part = stored.error();
  }
  const std::string key = key_of(request);
  const MutexLock lock(mutex_);
  const bool had_failed = parts_.contains(key) && !parts_[key].result;
  if (had_failed && !part) return part.error();  // Its first error stays, because digests depend on the text.
  parts_[key] = part ? *part : Part{request, part.error()};
  if (missed_.erase(key) > 0 || had_failed) ++corrections_;
  return parts_[key].result;
}

Result<FetchResult> Commit::fetch(const FetchRequest& request) {
  const std::string key = key_of(request);
  if (const auto part = known_part(key)) return part->result;
  const MutexLock fetching(fetching_);
  if (const auto part = known_part(key)) return part->result;
  return resolve(request);
}

Result<FetchResult> Commit::find(const FetchRequest& request) {
  const std::string key = key_of(request);
  if (const auto part = known_part(key)) return part->result;
  const Result<Part> stored = load(revision(), request);
  const MutexLock lock(mutex_);
  if (stored) parts_.emplace(key, *stored);
  if (parts_.contains(key)) return parts_[key].result;
  missed_.insert(key);
  return Error(Reason::kTimeout, "it has not been fetched yet");
}

Result<api::ImagePins> Commit::stored_images(CommitStore& store, const std::string& revision) {
  const auto entry = store.get(CommitStore::part_name(revision, kImagesPart));
  if (entry) return api::image_pins_from(TRY(json::parse_json(entry->note)));
  return entry.error().is(Reason::kNotFound) ? Result<api::ImagePins>(api::ImagePins()) : entry.error();
}

Status Commit::store_images(const api::ImagePins& pins) const {
  return services_.store.put(CommitStore::part_name(revision(), kImagesPart), {.note = json::dump(Json(pins))});
}

Status Commit::resolve_image(const std::string& reference) {
  const Result<api::ImagePins> found = services_.images->pin({reference});
  const MutexLock lock(mutex_);
  api::ImagePins all = images_;
  if (found) all.insert(found->begin(), found->end());
  Status outcome = !found ? found.error() : is_saved_ && all != images_ ? store_images(all) : Status();
  if (outcome) images_ = std::move(all);
  asked_images_[reference] = outcome;
  return outcome;
}

Result<std::set<std::string>> Commit::unpinned(const std::set<std::string>& references) const {
  std::set<std::string> missing;
  const MutexLock lock(mutex_);
  for (const std::string& reference : references) {
    if (const auto asked = asked_images_.find(reference); asked != asked_images_.end()) TRY(asked->second);
    else if (!images_.contains(reference)) missing.insert(reference);
  }
  return missing;
}

Result<api::ImagePins> Commit::find_images(const std::set<std::string>& references) const {
  if (!TRY(unpinned(references)).empty()) return Error(Reason::kTimeout, "its images have not been pinned yet");
  const MutexLock lock(mutex_);
  return images_;
}

Result<api::ImagePins> Commit::pin_images(const std::set<std::string>& references) {
  const std::set<std::string> missing = TRY(unpinned(references));
  for (const std::string& reference : missing) {
    const MutexLock fetching(fetching_);
    TRY(resolve_image(reference));
  }
  const MutexLock lock(mutex_);
  return images_;
}

bool Commit::has_failures() const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(parts_, [](const auto& entry) { return !entry.second.result; }) ||
         std::ranges::any_of(asked_images_, [](const auto& entry) { return !entry.second; });
}

void Commit::forget_failures() {
  const MutexLock lock(mutex_);
  std::erase_if(parts_, [](const auto& entry) { return !entry.second.result; });
  std::erase_if(asked_images_, [](const auto& entry) { return !entry.second; });
}

bool Commit::retry_failures() {
  std::vector<FetchRequest> requests;
  std::vector<std::string> images;
  {
    const MutexLock lock(mutex_);
    for (const auto& [key, part] : parts_)
      if (!part.result) requests.push_back(part.request);
    for (const auto& [reference, outcome] : asked_images_)
      if (!outcome) images.push_back(reference);
  }
  if (requests.empty() && images.empty()) return false;
  const MutexLock fetching(fetching_);
  bool any = false;
  for (const FetchRequest& request : requests) any |= resolve(request).has_value();
  for (const std::string& reference : images) any |= resolve_image(reference).has_value();
  if (any) ++corrections_;
  return any;
}

std::map<std::string, Commit::Followed> Commit::followed() const {
  std::map<std::string, Followed> all;
  const MutexLock lock(mutex_);
  for (const auto& [key, part] : parts_) {
    const source::Origin& origin = part.request.origin;
    const bool may_move = origin.kind != source::Origin::Kind::kChart && origin.pin.empty() && origin.semver.empty();
    if (may_move && part.request.interval.count() > 0 && !part.is_own && !part.is_fixed && part.result &&
        part.result->files)
      all[key] = {part.request, *part.result->files};
  }
  return all;
}

std::vector<Commit::Part> Commit::incomplete_parts() const {
  std::vector<Part> all;
  const MutexLock lock(mutex_);
  for (const auto& [key, part] : parts_)
    if (!part.is_own && part.result && part.result->files &&
        !tree::missing_submodules(part.result->files->tree).empty())
      all.push_back(part);
  return all;
}

std::set<std::string> Commit::missing_submodules() const {
  std::set<std::string> all = tree::describe_missing(files());
  for (const Part& part : incomplete_parts())
    for (const std::string& one : tree::describe_missing(part.result->files->tree))
      all.insert(gitops::describe_origin(part.request.origin) + ": " + one);
  return all;
}

Commit::Snapshots Commit::fetch_missing_submodules() const {
  Snapshots gained;
  for (const Part& part : incomplete_parts())
    if (const std::optional<Part> again = more_complete(part)) gained[key_of(part.request)] = *again->result->files;
  return gained;
}

}  // namespace skerry::fleet
