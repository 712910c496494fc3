#include "delivery/gitops/sources/remote_cache.h"

#include <algorithm>
#include <tuple>

#include "lib/base/semver.h"
#include "lib/base/strings.h"
#include "lib/json/json.h"
#include "lib/tree/missing.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMostRemoteTrees = 256;
constexpr int64_t kUseRecordedEverySeconds = 86'400;

std::string prefix_of_remotes(const std::string& source_key) { return "sources/" + source_key + "/remotes/"; }

}  // namespace

bool is_outage(const Error& error) { return error.is(Reason::kServiceUnavailable) || error.is(Reason::kTimeout); }

bool names_one_revision(const source::Origin& origin) {
  return !origin.pin.empty() || (split(origin.semver, '.').size() >= 3 && SemanticVersion::parse(origin.semver));
}

RemoteCache::RemoteCache(tree::Store& store, const Clock& clock, const std::string& source_key, std::string owner,
                         uint64_t most_bytes)
    : store_(store),
      clock_(clock),
      prefix_(prefix_of_remotes(source_key)),
      owner_(std::move(owner)),
      most_bytes_(most_bytes) {}

Result<tree::Tree> RemoteCache::get(const source::Origin& origin, const Fetch& fetch) {
  const std::string name =
      prefix_ + tree::digest_of(join({owner_, std::to_string(static_cast<int>(origin.kind)), origin.url, origin.chart,
                                      origin.pin, origin.ref, origin.semver},
                                     "\n") +
                                (origin.submodules ? "\nwith submodules" : ""));
  std::optional<tree::Tree> files;
  Json note = Json::object();
  if (const auto root = store_.root(name)) {
    const auto is_stored = [&](const tree::File& file) { return store_.has(file.digest); };
    if (auto cached = store_.load(root->digest); cached && std::ranges::all_of(cached->files(), is_stored)) {
      files = std::move(*cached);
      note = json::parse_json(root->note).value_or(Json::object());
    }
  }
  bool is_new = false;
  if (!files || !names_one_revision(origin) || !tree::require_directory(*files, "")) {
    const auto fetched = fetch({.revision = json::str(note, "revision"), .etag = json::str(note, "etag")});
    if (!fetched && !files && origin.submodules && (is_outage(fetched.error()) || names_one_revision(origin))) {
      // Earlier versions cached every base without its submodules, and an upgrade must work offline.
      source::Origin earlier = origin;
      earlier.submodules = false;
      return get(earlier, [&](const source::Memo&) { return fetched; });
    }
    if (!fetched && !files) return fetched.error();
    if (fetched && fetched->snapshot) {
      is_new = true;
      files = fetched->snapshot->tree;
      uint64_t bytes = 0;
      for (const tree::File& file : files->files()) bytes += file.size;
      note = {{"revision", fetched->snapshot->revision}, {"etag", fetched->etag}, {"bytes", bytes}};
    }
  }
  if (!files) return internal_error("the fetch returned no files");
  const int64_t now = std::chrono::floor<seconds>(clock_.now().time_since_epoch()).count();
  if (!is_new && now - json::integer(note, "used") < kUseRecordedEverySeconds) return *files;
  note["used"] = now;
  TRY(store_.set_root(name, *files, json::dump(note)));
  if (is_new) TRY(evict(name));
  return *files;
}

Status RemoteCache::evict(const std::string& spared) {
  std::vector<std::tuple<int64_t, uint64_t, std::string>> by_use;
  for (std::string& name : TRY(store_.roots(prefix_))) {
    const Json note = json::parse_json(store_.root(name).value_or(tree::Store::Root()).note).value_or(Json());
    by_use.emplace_back(name == spared ? INT64_MAX : json::integer(note, "used"), json::integer(note, "bytes"),
                        std::move(name));
  }
  std::ranges::sort(by_use, std::greater());
  uint64_t total = 0;
  for (size_t i = 0; i < by_use.size(); ++i) {
    const auto& [used, bytes, name] = by_use[i];
    total += bytes;
    if (i > 0 && (i >= kMostRemoteTrees || total > most_bytes_)) TRY(store_.remove_root(name));
  }
  return {};
}

Status RemoteCache::remove_all(tree::Store& store, const std::string& source_key) {
  for (const std::string& name : TRY(store.roots(prefix_of_remotes(source_key)))) TRY(store.remove_root(name));
  return {};
}

}  // namespace skerry::gitops
