#include "delivery/fleet/hub/publisher.h"

#include "delivery/fleet/protocol/parcel.h"
#include "lib/base/log.h"

namespace skerry::fleet {
namespace {

constexpr size_t kLayoutsKept = 3;  // the commit on its way, the one before, and that of a site that comes back
// Between two commits a site could fill both, by telling of ever other kinds.
constexpr size_t kMostListed = 800000, kMostFaults = 20000;
constexpr size_t kLongestFault = 500;  // as much as a Site shows
constexpr size_t kBytesPerEntry = 256;

Result<tree::Tree> render_parcel(Layout& commit, const SiteProfile& site, const std::string& application) {
  const PackagePtr rendered = TRY(commit.package(site, application));
  return make_parcel(json::dump(rendered->spec), rendered->files());
}

Error tree_has_changed() { return {Reason::kGone, "the desired state of this site has changed"}; }

// `held` may be null.
template <class Work>
auto without_lock(Mutex* held, const Work& work) {
  if (held) held->unlock();
  const std::unique_ptr<Mutex, decltype([](Mutex* again) { again->lock(); })> retaken(held);
  return work();
}

}  // namespace

Status Publisher::add(const std::string& revision, const tree::Tree& commit, const std::string& file) {
  TRY(Layout::read(commit, file));
  TRY(commits_.set_root(revision, commit, file));
  TRY(share(revision, commit, file));
  layouts_.remove_if([&](const auto& kept) { return kept.first == revision; });
  preparing_.clear();
  std::erase_if(listed_, [&](const auto& entry) { return entry.second.used != commits_added_; });
  faults_.clear();
  ++commits_added_;
  return {};
}

// A commit that is too large is rolled out all the same. The next leader then needs the repository.
Status Publisher::share(const std::string& revision, const tree::Tree& commit, const std::string& file) {
  const Status copied = shared_ != nullptr ? shared_->put(revision, commit, file) : Status();
  if (copied) return {};
  const std::string message = "cannot copy " + revision + " to the other hubs: " + copied.error().message;
  if (!copied.error().is(Reason::kRequestEntityTooLarge)) return internal_error(message);
  LOG_WARN("hub", message);
  return {};
}

// A hub that has been alone, or has run an older version, has commits that the others lack.
Status Publisher::synchronize(const std::set<std::string>& revisions) {
  TRY(shared_->keep_only(revisions));
  const auto shared = TRY(shared_->roots());
  for (const std::string& revision : revisions) {
    const auto own = commits_.root(revision);
    if (own && !shared.contains(revision)) TRY(share(revision, TRY(commits_.load(own->digest)), own->note));
    if (!own && shared.contains(revision)) TRY(shared_->copy_to(commits_, revision));
  }
  return {};
}

Status Publisher::keep_only(const std::set<std::string>& revisions) {
  layouts_.remove_if([&](const auto& kept) { return !revisions.contains(kept.first); });
  const std::vector<std::string> roots = TRY(commits_.roots());
  for (const std::string& root : roots)
    if (!revisions.contains(root)) TRY(commits_.remove_root(root));
  TRY(commits_.collect());
  return shared_ != nullptr ? synchronize(revisions) : Status();
}

Result<std::unique_ptr<Layout>> Publisher::read(const std::string& revision) {
  auto root = commits_.root(revision);
  if (!root && shared_ != nullptr && !revision.empty() && shared_->copy_to(commits_, revision))
    root = commits_.root(revision);
  if (!root) return Error(root.error().reason, "the hub does not have the files of " + revision);
  const tree::Tree commit = TRY(commits_.load(root->digest));
  return Layout::read(commit, root->note);
}

Result<Layout*> Publisher::layout(Layouts& among, const std::string& revision) {
  const auto kept = std::find_if(among.begin(), among.end(), [&](auto& one) { return one.first == revision; });
  if (kept != among.end()) among.splice(among.begin(), among, kept);
  else among.emplace_front(revision, TRY(read(revision)));
  if (among.size() > kLayoutsKept) among.pop_back();
  return among.front().second.get();
}

Result<RolloutPolicy> Publisher::policy(const std::string& revision) {
  return TRY(layout(layouts_, revision))->rollout();
}

Result<tree::Tree> Publisher::index(const std::string& revision, const SiteProfile& site) {
  Layout* commit = TRY(layout(layouts_, revision));
  return index_by(*commit, site, nullptr, [] { return false; });
}

Result<tree::Tree> Publisher::prepare(const std::string& revision, const SiteProfile& site, Mutex& held,
                                      const std::function<bool()>& goes_on) {
  Layout* commit = TRY(layout(preparing_, revision));
  return index_by(*commit, site, &held, goes_on);
}

Result<tree::Tree> Publisher::index_by(Layout& commit, const SiteProfile& site, Mutex* held,
                                       const std::function<bool()>& goes_on) {
  const std::vector<Assignment> assignments = TRY(without_lock(held, [&] { return commit.assignments(site); }));
  if (listed_.size() > kMostListed) listed_.clear();
  if (faults_.size() > kMostFaults) faults_.clear();
  std::vector<tree::File> entries;
  for (const auto& [name, inputs] : assignments) {
    if (const auto fault = faults_.find(inputs); fault != faults_.end()) return Error(Reason::kInvalid, fault->second);
    Inputs key{};
    inputs.copy(key.data(), key.size());
    auto known = listed_.find(key);
    if (known == listed_.end()) {
      if (!goes_on()) return Error(Reason::kTimeout, name + " is not rendered yet");
      const auto files = without_lock(held, [&, &name = name] { return render_parcel(commit, site, name); });
      if (!files)
        return Error(Reason::kInvalid,
                     faults_[inputs] = (name + ": " + files.error().message).substr(0, kLongestFault));
      Listed made{.size = static_cast<uint32_t>(files->listing().size())};
      files->digest().copy(made.digest.data(), made.digest.size());
      known = listed_.emplace(key, made).first;
      keep_recent(*files);  // or it is rendered again when the site asks for it, and then others wait
    }
    Listed& listed = known->second;
    listed.used = commits_added_;
    entries.push_back({name, std::string(listed.digest.data(), listed.digest.size()), listed.size});
    trees_.use(entries.back().digest);  // what sites share outlasts what each has for itself
  }
  return tree::Tree(std::move(entries), nullptr);
}

void Publisher::keep_recent(const tree::Tree& made) {
  size_t bytes = kBytesPerEntry;
  for (const tree::File& file : made.files()) bytes += file.size + kBytesPerEntry;
  trees_.keep(made.digest(), made, bytes);
}

Result<tree::Tree> Publisher::recent_tree(const tree::Digest& digest,
                                          const std::function<Result<tree::Tree>()>& render) {
  if (const tree::Tree* known = trees_.use(digest)) return *known;
  const tree::Tree made = TRY(render());
  if (made.digest() != digest) return tree_has_changed();
  keep_recent(made);
  return made;
}

Result<std::string> Publisher::chunk(const std::string& revision, const SiteProfile& site, const tree::Digest& content,
                                     const Want& want) {
  const Error not_its(Reason::kNotFound, "the requested data is not among this site's files");
  const auto same_index = [&]() -> Result<tree::Tree> {
    auto now = index(revision, site);
    if (needs_rendering(now) || (now && now->digest() != content)) return tree_has_changed();
    return now;
  };
  tree::Tree within = TRY(recent_tree(content, same_index));
  const tree::File* file = nullptr;
  if (!want.application.empty()) {
    const tree::File* entry = within.find(want.application);
    if (entry == nullptr) return not_its;
    within = TRY(recent_tree(entry->digest, [&]() -> Result<tree::Tree> {
      // Others wait meanwhile, so nothing is rendered for rules that the site has told since.
      if (auto same = same_index(); !same) return same;
      const auto commit = layout(layouts_, revision);
      if (!commit) return commit.error();
      return render_parcel(**commit, site, entry->path);
    }));
    file = within.find(want.path);
  }
  if (file == nullptr && !want.path.empty()) return not_its;

  const std::string key = (file != nullptr ? file->digest : within.digest()) + std::to_string(want.offset);
  if (const std::string* known = chunks_.use(key)) return *known;
  const std::string whole = TRY(file != nullptr ? within.read(file->path) : Result<std::string>(within.listing()));
  if (want.offset > whole.size() || want.offset % kChunkBytes != 0) return not_its;
  const std::string packed = pack(std::string_view(whole).substr(want.offset, kChunkBytes));
  chunks_.keep(key, packed, packed.size() + kBytesPerEntry);
  return packed;
}

}  // namespace skerry::fleet
