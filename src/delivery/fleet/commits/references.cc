#include "delivery/fleet/commits/references.h"

#include "delivery/fleet/protocol/remotes.h"
#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/requirements/requirements.h"
#include "delivery/gitops/expansion/expansion.h"
#include "delivery/gitops/expansion/site_values.h"
#include "delivery/gitops/expansion/withheld_files.h"
#include "delivery/gitops/sources/remote_origin.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMostRemarks = 1000, kLongestRemark = 400, kMostReferenceInputs = 100000;
constexpr char kImageFact[] = "image", kBackupFact[] = "backup";

// The first few, and how many more there are.
std::string summarize_faults(const std::set<std::string>& faults) {
  constexpr size_t kShown = 3;
  std::string text;
  size_t count = 0;
  for (const std::string& fault : faults)
    if (count++ < kShown) text += (text.empty() ? "" : "; ") + short_line(fault, 2 * kLongestRemark);
  return count > kShown ? text + "; and " + std::to_string(count - kShown) + " more" : text;
}

void add_remarks(std::set<std::string>& all, const std::set<std::string>& more) {
  for (const std::string& remark : more)
    if (all.size() < kMostRemarks) all.insert(short_line(remark, kLongestRemark));
}

void collect_requirements(const Json& object, bool with_images, gitops::Facts& facts) {
  Requirements found;
  found.add_object(object);
  for (const std::string& ns : found.backed_up_namespaces) facts.emplace(kBackupFact, ns);
  for (const std::string& image : found.images)
    if (with_images && !gitops::has_site_value(image) && !image.starts_with(gitops::kEncryptedValue))
      facts.emplace(kImageFact, image);
}

Status check_bundle_size(const std::map<std::string, tree::Tree>& entries) {
  size_t files = 0;
  uint64_t bytes = 0;
  for (const auto& entry : entries) {
    files += entry.second.files().size();
    for (const tree::File& file : entry.second.files()) bytes += file.size;
  }
  if (files <= kRemoteBounds.files && bytes <= kRemoteBounds.bytes) return {};
  return Error(Reason::kInvalid, "the repositories and charts of one site may have at most 100,000 files and 1 GiB");
}

std::string root_source_key(const std::string& application) {
  return api::make_key(gitops::kAdministratorsNamespace, hub_source_name(application, /*is_repository=*/false));
}

// For example, the process that renders was killed. Its references are then unknown, and not empty.
bool may_render_next_time(const Error& error) {
  return error.is(Reason::kInternalError) || error.is(Reason::kServiceUnavailable) || error.is(Reason::kTimeout);
}

}  // namespace

ReferencesPtr ResolvedCommit::find(const std::string& inputs) {
  const MutexLock lock(mutex_);
  if (const uint64_t now = commit->corrections(); std::exchange(corrections_, now) != now)
    std::erase_if(by_inputs_, [](const auto& entry) { return !entry.second->unfetched.empty(); });
  const auto known = by_inputs_.find(inputs);
  return known == by_inputs_.end() ? nullptr : known->second;
}

ReferencesPtr ResolvedCommit::keep(const std::string& inputs, References references, const Remarks& remarks) {
  std::string content = references.unfetched + "\n" + references.broken;
  for (const auto& entry : references.entries) content += entry.second.digest();
  const MutexLock lock(mutex_);
  if (by_inputs_.size() >= kMostReferenceInputs) {  // A site can report ever new APIs.
    by_inputs_.clear();
    by_content_.clear();
    trees_.clear();
  }
  has_failed_ = has_failed_ || !references.unfetched.empty();
  add_remarks(remarks_.undelivered, remarks.undelivered);
  add_remarks(remarks_.notes, remarks.notes);
  if (remarks_.targets.size() < kMostRemarks) remarks_.targets.insert(remarks.targets.begin(), remarks.targets.end());
  ReferencesPtr& shared = by_content_[tree::digest_of(content)];
  if (!shared) {
    for (auto& entry : references.entries)
      entry.second = trees_.try_emplace(entry.second.digest(), entry.second).first->second;
    for (const auto& [name, files] : references.entries)
      references.index.push_back({name, files.digest(), files.listing().size()});
    shared = std::make_shared<const References>(std::move(references));
  }
  return by_inputs_[inputs] = shared;
}

bool ResolvedCommit::repair(MonoTime now) {
  if (commit->has_failures()) return commit->retry_failures();
  // No download has failed, but a rendering may have lost its process.
  const MutexLock lock(mutex_);
  if (now < next_attempt_ || !std::exchange(has_failed_, false)) return false;
  next_attempt_ = now + seconds(120);
  commit->note_correction();
  return true;
}

bool ResolvedCommit::add_waiting(Waiting site) {
  const MutexLock lock(mutex_);
  return waiting_.size() < kMostReferenceInputs && waiting_.insert(std::move(site)).second && waiting_.size() == 1;
}

bool ResolvedCommit::is_waiting(const std::string& inputs) const {
  const MutexLock lock(mutex_);
  return waiting_.contains(inputs);
}

std::optional<ResolvedCommit::Waiting> ResolvedCommit::next_waiting(const std::string& done) {
  const MutexLock lock(mutex_);
  waiting_.erase(done);
  return waiting_.empty() ? std::nullopt : std::optional<Waiting>(*waiting_.begin());
}

void ResolvedCommit::note_left_out(const std::vector<Assignment>& assignments) {
  const MutexLock lock(mutex_);
  for (const Assignment& one : assignments)
    for (const std::string& placeholder : one.left_out)
      add_remarks(remarks_.undelivered, {"application " + one.name + ": " + gitops::describe_left_out(placeholder)});
}

Remarks ResolvedCommit::remarks() const {
  const MutexLock lock(mutex_);
  return remarks_;
}

render::FetchRemote fetcher_of(const std::shared_ptr<Commit>& commit, CommitReader::Network network) {
  return [commit, network](const render::Remote& remote) -> Result<tree::Tree> {
    gitops::FetchRequest request{.is_for_hub = true};
    request.origin = TRY(gitops::origin_of_remote(remote));
    const auto result = network == CommitReader::Network::kAllowed ? commit->fetch(request) : commit->find(request);
    if (!result) return result.error();
    if (!result->files) return Error(Reason::kServiceUnavailable, result->why_not);
    return gitops::without_stubs(result->files->tree);
  };
}

CommitReader::CommitReader(std::shared_ptr<ResolvedCommit> resolved, Tools tools, Network network)
    : resolved_(std::move(resolved)),
      corrections_(resolved_->commit->corrections()),
      may_fetch_(network == Network::kAllowed) {
  if (tools.context == nullptr) return;
  expander_ = std::make_unique<gitops::Expander>(
      *tools.context, *tools.renderer,
      [this](const gitops::FetchRequest& request) {
        return may_fetch_ ? resolved_->commit->fetch(request) : resolved_->commit->find(request);
      },
      [this](const Json& object, gitops::Facts& facts) {
        collect_requirements(object, resolved_->commit->pins_images(), facts);
      });
}

CommitReader::~CommitReader() = default;

Result<std::unique_ptr<CommitReader>> CommitReader::make(std::shared_ptr<ResolvedCommit> resolved, Tools tools,
                                                         Network network) {
  const std::shared_ptr<Commit> commit = resolved->commit;
  std::unique_ptr<CommitReader> reader(new CommitReader(std::move(resolved), tools, network));
  reader->layout_ = TRY(Layout::read(commit->files(), commit->file(),
                                     {tools.renderer, fetcher_of(commit, network), commit->is_legacy()}));
  return reader;
}

bool CommitReader::is_expanded(const SiteProfile& site, const Assignment& assignment) const {
  if (!expander_) return false;
  if (assignment.lacks_remote || assignment.is_repository) return true;
  const Commit& commit = *resolved_->commit;
  return takes_remotes(site) && !commit.is_legacy() && (assignment.refers || commit.pins_images());
}

std::string CommitReader::inputs_of(const SiteProfile& site, const std::vector<Assignment>& assignments) const {
  std::string inputs;
  for (const Assignment& assignment : assignments)
    if (is_expanded(site, assignment)) inputs += assignment.inputs;
  if (!inputs.empty() && site.rules) inputs += join(site.rules->chart_configs, " ");
  return inputs.empty() ? "" : tree::digest_of(inputs).substr(0, 32);
}

ReferencesPtr CommitReader::known_references(const SiteProfile& site, const std::vector<Assignment>& assignments) {
  static const ReferencesPtr kNone = std::make_shared<const References>();
  const std::string inputs = inputs_of(site, assignments);
  return inputs.empty() ? kNone : resolved_->find(inputs);
}

ReferencesPtr CommitReader::references(const SiteProfile& site, const std::vector<Assignment>& assignments) {
  if (ReferencesPtr known = known_references(site, assignments)) return known;
  Remarks remarks;
  Result<References> found = find_references(site, assignments, remarks);
  if (!found && !may_fetch_) return nullptr;
  if (!found) return resolved_->keep(inputs_of(site, assignments), {.unfetched = found.error().message}, {});
  return resolved_->keep(inputs_of(site, assignments), std::move(*found), remarks);
}

Result<References> CommitReader::find_references(const SiteProfile& site, const std::vector<Assignment>& assignments,
                                                 Remarks& remarks) {
  Commit& commit = *resolved_->commit;
  BundleRemotes remotes;
  std::vector<gitops::ExpansionRoot> roots;
  std::set<std::string> in_parcels;  // the Sources whose files are sent as an application
  for (const Assignment& assignment : assignments) {
    if (!is_expanded(site, assignment)) continue;
    const Result<PackagePtr> package = layout_->package(site, assignment.name);
    if (!package && (assignment.lacks_remote || may_render_next_time(package.error())))
      return Error(Reason::kInvalid, assignment.name + ": " + package.error().message);
    if (!package) return References();  // The site gets no bundle, and shows why.
    const Package& made = **package;
    gitops::ExpansionRoot& root = roots.emplace_back(gitops::ExpansionRoot{assignment.name, made.spec});
    root.spec["source"] = hub_source_name(assignment.name, made.is_repository);
    for (const RenderedObjectPtr& object : made.objects) root.objects.push_back(object->value);
    if (made.is_repository) root.files = source::Snapshot{TRY(layout_->repository())};
    else in_parcels.insert(root_source_key(assignment.name));
    if (made.spec.contains("fleet")) root.files = source::Snapshot{tree::Tree::of(made.sources)};
    for (const auto& [origin, files] : made.remotes)
      remotes.pins.push_back({root_source_key(assignment.name), origin, source::Snapshot{files}});
  }

  gitops::Expansion expansion = site.rules
                                    ? expander_->expand(roots, site.rules->api_versions, site.rules->chart_configs)
                                    : expander_->expand(roots, {});
  if (!expansion.unfetched.empty()) return Error(Reason::kInvalid, summarize_faults(expansion.unfetched));
  for (gitops::Pin& pin : expansion.pins)
    if (!pin.origin.empty() || !in_parcels.contains(pin.source)) remotes.pins.push_back(std::move(pin));
  Requirements requirements;
  for (const auto& [kind, value] : expansion.facts)
    (kind == kImageFact ? requirements.images : requirements.backed_up_namespaces).insert(value);
  if (commit.pins_images())
    requirements.pin(
        TRY(may_fetch_ ? commit.pin_images(requirements.images) : commit.find_images(requirements.images)));
  remotes.requirements = requirements.to_json();

  References references{.entries = remotes.to_entries(), .broken = summarize_faults(expansion.broken)};
  TRY(check_bundle_size(references.entries));
  remarks = {std::move(expansion.undelivered), std::move(expansion.notes)};
  remarks.notes.merge(expansion.broken);  // If the commit is rolled out, the sites that fail report it.
  for (const auto& [subject, destination] : expansion.elsewhere)
    remarks.targets[subject] = Target::of_destination(subject, destination);
  return references;
}

Status CommitReader::check(std::vector<SiteProfile> sites, const std::function<bool()>& goes_on) {
  // It is the same for every site, so none is needed to check it.
  if (layout_->is_implied() && std::ranges::none_of(sites, takes_remotes)) sites.emplace_back();
  for (const SiteProfile& site : sites) {
    if (!goes_on()) return Error(Reason::kTimeout, "the check was cancelled");
    const auto assignments = layout_->assignments(site);
    if (!assignments) continue;
    const ReferencesPtr found = references(site, *assignments);
    if (!found->unfetched.empty()) return Error(Reason::kServiceUnavailable, found->unfetched);
    if (!found->broken.empty()) return Error(Reason::kInvalid, found->broken);
  }
  return {};
}

}  // namespace skerry::fleet
