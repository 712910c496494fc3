#include "delivery/fleet/hub/publisher.h"

#include "delivery/fleet/protocol/parcel.h"
#include "delivery/fleet/protocol/remotes.h"

namespace skerry::fleet {
namespace {

constexpr size_t kLayoutsKept = 3;  // the commit on its way, the one before, and that of a site that comes back
// Between two commits a site could fill both, by telling of ever other kinds.
constexpr size_t kMostListed = 800000, kMostFaults = 20000;
constexpr size_t kLongestFault = 500;  // as much as a Site shows
constexpr size_t kBytesPerEntry = 256;
constexpr size_t kOlderCommitsKept = 8;

Result<tree::Tree> render_parcel(Layout& commit, const SiteProfile& site, const std::string& application) {
  const PackagePtr rendered = TRY(commit.package(site, application));
  if (rendered->is_repository) return tree::Tree::of({{kRepositorySpecFile, json::dump(rendered->spec)}});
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

void Publisher::add(std::shared_ptr<ResolvedCommit> commit) {
  if (newest_) older_.push_front(newest_);
  newest_ = std::move(commit);
  older_.remove_if([&](const auto& one) { return one->commit->revision() == newest_->commit->revision(); });
  if (older_.size() > kOlderCommitsKept) older_.pop_back();
  preparing_.clear();
  std::erase_if(listed_, [&](const auto& entry) { return entry.second.used != commits_added_; });
  faults_.clear();
  ++commits_added_;
}

Result<std::shared_ptr<ResolvedCommit>> Publisher::open(const std::string& revision) {
  if (newest_ && newest_->commit->revision() == revision) return newest_;
  const auto kept =
      std::find_if(older_.begin(), older_.end(), [&](auto& one) { return one->commit->revision() == revision; });
  if (kept != older_.end()) older_.splice(older_.begin(), older_, kept);
  else older_.push_front(std::make_shared<ResolvedCommit>(TRY(Commit::open(services_, revision))));
  if (older_.size() > kOlderCommitsKept) older_.pop_back();
  return older_.front();
}

Status Publisher::keep_only(const std::set<std::string>& revisions) {
  layouts_.remove_if([&](const auto& kept) { return !revisions.contains(kept.first); });
  older_.remove_if([&](const auto& one) { return !revisions.contains(one->commit->revision()); });
  if (newest_ && !revisions.contains(newest_->commit->revision())) newest_.reset();
  TRY(services_.store.keep_only(revisions));
  if (services_.images == nullptr) return {};
  std::set<std::string> digests;
  for (const std::string& revision : revisions) {
    const api::ImagePins pins = TRY(Commit::stored_images(services_.store, revision));
    for (const auto& pin : pins) digests.insert(pin.second);
  }
  services_.images->keep_only(std::move(digests));
  return {};
}

void Publisher::rest() {
  for (const Layouts* among : {&layouts_, &preparing_})
    for (const auto& kept : *among) kept.second->layout().rest();
}

Result<CommitReader*> Publisher::reader(Layouts& among, const std::string& revision) {
  const auto commit = TRY(open(revision));
  among.remove_if([&](auto& one) {
    return one.first == revision && (one.second->resolved() != commit || one.second->is_outdated());
  });
  const auto kept = std::find_if(among.begin(), among.end(), [&](auto& one) { return one.first == revision; });
  if (kept != among.end()) among.splice(among.begin(), among, kept);
  else among.emplace_front(revision, TRY(CommitReader::make(commit, tools_, CommitReader::Network::kNone)));
  if (among.size() > kLayoutsKept) among.pop_back();
  return among.front().second.get();
}

Result<RolloutPolicy> Publisher::policy(const std::string& revision) {
  return TRY(reader(layouts_, revision))->layout().rollout();
}

Result<DeclarationsPtr> Publisher::declarations(const std::string& revision) {
  DeclarationsPtr declared = TRY(reader(layouts_, revision))->layout().declarations();
  return declared ? declared : std::make_shared<const Declarations>();
}

Result<std::vector<Target>> Publisher::targets(const std::string& revision) {
  return TRY(reader(layouts_, revision))->layout().targets();
}

Result<tree::Tree> Publisher::index(const std::string& revision, const SiteProfile& site) {
  CommitReader* commit = TRY(reader(layouts_, revision));
  return index_by(*commit, site, nullptr, [] { return false; });
}

Result<tree::Tree> Publisher::prepare(const std::string& revision, const SiteProfile& site, Mutex& held,
                                      const std::function<bool()>& goes_on) {
  CommitReader* commit = TRY(reader(preparing_, revision));
  return index_by(*commit, site, &held, goes_on);
}

Result<ReferencesPtr> Publisher::references_by(CommitReader& commit, const SiteProfile& site,
                                               const std::vector<Assignment>& assignments, Mutex* held,
                                               const std::function<bool()>& goes_on) {
  if (ReferencesPtr known = commit.known_references(site, assignments)) return known;
  Error later(Reason::kTimeout, "its charts and repositories are not fetched yet");
  if (const std::string inputs = commit.inputs_of(site, assignments); !commit.resolved()->is_waiting(inputs)) {
    if (!goes_on()) return later;
    if (ReferencesPtr found = without_lock(held, [&] { return commit.references(site, assignments); })) return found;
    fetcher_->request(commit.resolved(), {inputs, site});
  }
  later.retry_after_s = 1;
  return later;
}

Result<tree::Tree> Publisher::index_by(CommitReader& commit, const SiteProfile& site, Mutex* held,
                                       const std::function<bool()>& goes_on) {
  const std::vector<Assignment> assignments =
      TRY(without_lock(held, [&] { return commit.layout().assignments(site); }));
  commit.resolved()->note_left_out(assignments);
  const ReferencesPtr references = TRY(references_by(commit, site, assignments, held, goes_on));
  if (!references->unfetched.empty()) return Error(Reason::kInvalid, references->unfetched.substr(0, kLongestFault));
  if (listed_.size() > kMostListed) listed_.clear();
  if (faults_.size() > kMostFaults) faults_.clear();
  std::vector<tree::File> entries = references->index;
  for (const Assignment& assignment : assignments) {
    const std::string &name = assignment.name, &inputs = assignment.inputs;
    if (const auto fault = faults_.find(inputs); fault != faults_.end()) return Error(Reason::kInvalid, fault->second);
    Inputs key{};
    inputs.copy(key.data(), key.size());
    auto known = listed_.find(key);
    if (known == listed_.end()) {
      if (!goes_on()) return Error(Reason::kTimeout, name + " is not rendered yet");
      const auto files = without_lock(held, [&] { return render_parcel(commit.layout(), site, name); });
      if (!files)
        return Error(Reason::kInvalid,
                     faults_[inputs] = (name + ": " + files.error().message).substr(0, kLongestFault));
      Listed made{.size = static_cast<uint32_t>(files->listing().size())};
      files->digest().copy(made.digest.data(), made.digest.size());
      known = listed_.emplace(key, made).first;
      keep_recent(*files,
                  /*is_in_memory=*/true);  // or it is rendered again when the site asks for it, and then others wait
    }
    Listed& listed = known->second;
    listed.used = commits_added_;
    entries.push_back({name, std::string(listed.digest.data(), listed.digest.size()), listed.size});
    trees_.use(entries.back().digest);  // what sites share outlasts what each has for itself
  }
  return tree::Tree(std::move(entries), nullptr);
}

void Publisher::keep_recent(const tree::Tree& made, bool is_in_memory) {
  size_t bytes = kBytesPerEntry;
  for (const tree::File& file : made.files()) bytes += (is_in_memory ? file.size : 0) + kBytesPerEntry;
  trees_.keep(made.digest(), made, bytes);
}

Result<tree::Tree> Publisher::recent_tree(const tree::Digest& digest, bool is_in_memory,
                                          const std::function<Result<tree::Tree>()>& render) {
  if (const tree::Tree* known = trees_.use(digest)) return *known;
  const tree::Tree made = TRY(render());
  if (made.digest() != digest) return tree_has_changed();
  keep_recent(made, is_in_memory);
  return made;
}

Result<tree::Tree> Publisher::render_entry(const std::string& revision, const SiteProfile& site,
                                           const std::string& name) {
  CommitReader* commit = TRY(reader(layouts_, revision));
  if (!is_remote_entry(name)) return render_parcel(commit->layout(), site, name);
  const ReferencesPtr references = commit->known_references(site, TRY(commit->layout().assignments(site)));
  if (!references || !references->entries.contains(name)) return tree_has_changed();
  return references->entries.at(name);
}

Result<std::string> Publisher::chunk(const std::string& revision, const SiteProfile& site, const tree::Digest& content,
                                     const Want& want) {
  const Error not_its(Reason::kNotFound, "the requested data is not among this site's files");
  const auto same_index = [&]() -> Result<tree::Tree> {
    auto now = index(revision, site);
    if (needs_rendering(now) || (now && now->digest() != content)) return tree_has_changed();
    return now;
  };
  tree::Tree within = TRY(recent_tree(content, /*is_in_memory=*/false, same_index));
  const tree::File* file = nullptr;
  if (!want.application.empty()) {
    const tree::File* entry = within.find(want.application);
    if (entry == nullptr) return not_its;
    within = TRY(recent_tree(entry->digest, !is_remote_entry(entry->path), [&]() -> Result<tree::Tree> {
      // Others wait meanwhile, so nothing is rendered for rules that the site has told since.
      if (auto same = same_index(); !same) return same;
      return render_entry(revision, site, entry->path);
    }));
    file = within.find(want.path);
  }
  if (file == nullptr && !want.path.empty()) return not_its;

  const tree::Digest digest = file != nullptr ? file->digest : within.digest();
  const std::string key = digest + std::to_string(want.offset);
  if (const std::string* known = chunks_.use(key)) return *known;
  const std::string* large = large_files_.use(digest);
  std::string read;
  if (large == nullptr) read = TRY(file != nullptr ? within.read(file->path) : Result<std::string>(within.listing()));
  if (read.size() > 4 * kChunkBytes) large_files_.keep(digest, read, read.size());
  const std::string& whole = large != nullptr ? *large : read;
  if (want.offset > whole.size() || want.offset % kChunkBytes != 0) return not_its;
  const std::string packed = pack(std::string_view(whole).substr(want.offset, kChunkBytes));
  chunks_.keep(key, packed, packed.size() + kBytesPerEntry);
  return packed;
}

}  // namespace skerry::fleet
