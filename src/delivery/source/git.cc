#include "delivery/source/commit_summary.h"
#include "delivery/source/git_objects.h"
#include "delivery/source/git_remote.h"
#include "delivery/source/git_submodules.h"
#include "delivery/source/signatures.h"
#include "delivery/source/spool.h"
#include "lib/base/strings.h"
#include "lib/tree/missing.h"

namespace skerry::source {

namespace {

Result<std::unique_ptr<GitLink>> link_to_repository(const Job& job) {
  const std::string url = to_lower(job.origin.url);
  if (url.starts_with("https://") || url.starts_with("http://")) return link_by_http(job);
  return link_by_ssh(job);
}

// For Git, Memo::etag has a line for each submodule: one of these prefixes, and its path.
constexpr char kFetchedSubmodule[] = "\n+", kMissingSubmodule[] = "\n-";

bool lacks_submodules(const Memo& memo) { return memo.etag.find(kMissingSubmodule) != std::string::npos; }

// Submodules share the job's objects, so its size limits cover them, and an unchanged one is not fetched again.
class SubmoduleFetcher {
 public:
  SubmoduleFetcher(const Job& job, GitObjects& objects) : job_(job), objects_(objects), origins_{{"", job.origin}} {}

  Result<GitObjects::Submodule> operator()(const GitObjects::Gitlink& link) {
    const std::string path = link.repository + link.path;
    Result<bool> added = add(link);
    const bool was_fetched = (job_.memo.etag + "\n").find(kFetchedSubmodule + path + "\n") != std::string::npos;
    if (added && !*added && was_fetched && !TRY(is_declared(link)))
      return Error(Reason::kInvalid, "submodule " + one_line(path) + ": .gitmodules no longer has an entry for it" +
                                         tree::kHowToSkipSubmodule);
    if (added && *added) etag_ += kFetchedSubmodule + path;
    if (added) return GitObjects::Submodule{.is_fetched = *added};
    Error error = added.error();
    error.message = "submodule " + one_line(path) + ": " + error.message;
    // A full disk or a cancelled job says nothing about the submodule.
    if (error.is(Reason::kGone) || error.is(Reason::kInternalError) ||
        (job_.limits.cancelled && job_.limits.cancelled()))
      return error;
    // One that exceeds a limit is not downloaded again with every poll.
    if (!error.is(Reason::kRequestEntityTooLarge)) etag_ += kMissingSubmodule + path;
    // The duration in "after 3 ms" would change the digest of the tree with each attempt.
    return GitObjects::Submodule{.failure = error.message.substr(0, error.message.rfind(" after "))};
  }

  const std::string& etag() const { return etag_; }
  // From now on every submodule fails with that error.
  void refuse_all(const Error& why) {
    refusal_ = why;
    etag_.clear();
  }

 private:
  Result<bool> is_declared(const GitObjects::Gitlink& link) {
    if (link.gitmodules.empty()) return false;
    const std::string text = TRY(objects_.read(link.gitmodules, GitType::kBlob));
    return TRY(parse_gitmodules(text, /*all=*/true)).contains(link.path);
  }

  Result<bool> add(const GitObjects::Gitlink& link) {
    if (link.gitmodules.empty()) return false;
    if (std::exchange(gitmodules_, link.gitmodules) != link.gitmodules)
      urls_ = TRY(parse_gitmodules(TRY(objects_.read(link.gitmodules, GitType::kBlob))));
    if (!urls_.contains(link.path)) return false;
    TRY(refusal_);
    if (++count_ > kMaxSubmodules)
      return Error(Reason::kRequestEntityTooLarge,
                   "a commit may have at most " + std::to_string(kMaxSubmodules) + " submodules");
    Origin origin = TRY(submodule_origin(origins_[link.repository], urls_[link.path], link.commit));
    if (objects_.find(link.commit) == nullptr) TRY(download(origin));
    origins_[link.repository + link.path + "/"] = std::move(origin);
    return true;
  }

  Status download(const Origin& origin) {
    Limits limits = job_.limits;
    if (limits.submodule_may_reach && !is_same_git_server(job_.origin.url, origin.url))
      limits.may_reach = limits.submodule_may_reach;
    const Job job{origin, job_.store, job_.memo, limits, job_.deadline};
    const std::unique_ptr<GitLink> link = TRY(link_to_repository(job));
    GitRemote remote(*link);
    TRY(remote.find(origin));
    Spool pack(job);
    TRY(remote.fetch(origin.pin, "", pack.sink()));
    return read_pack(job, pack.fd(), objects_);
  }

  const Job& job_;
  GitObjects& objects_;
  std::map<std::string, Origin> origins_;  // by Gitlink::repository
  std::string gitmodules_;                 // the id of the file from which urls_ was read
  std::map<std::string, std::string> urls_;
  std::string etag_;
  size_t count_ = 0;
  Status refusal_;
};

Result<Snapshot> check_out(const Job& job, const GitRef& ref, GitObjects& objects, SubmoduleFetcher& fetcher) {
  const Origin& origin = job.origin;
  Snapshot snapshot{.revision = ref.revision()};
  if (origin.verify_tag) {
    if (ref.id == ref.commit) return signature_refusal(snapshot.revision + " is not a signed tag");
    const std::string tag = TRY(objects.read(ref.id, GitType::kTag)), what = "the tag " + snapshot.revision;
    const SignedText text = signed_tag(tag);
    snapshot.signer = TRY(signer_of(what, text, origin.keys));
    // Or whoever can push could offer an old release as the newest.
    if ("refs/tags/" + git_header(text.payload, "tag") != ref.name || git_header(text.payload, "object") != ref.commit)
      return signature_refusal(what + " was signed under another name, or for another commit");
  }
  const std::string commit = TRY(objects.read(ref.commit, GitType::kCommit));
  const SignedText text = signed_commit(commit, ref.commit.size() == 40 ? "gpgsig" : "gpgsig-sha256");
  if (origin.verify_commit) snapshot.signer = TRY(signer_of("the commit " + ref.commit, text, origin.keys));
  const CommitSummary summary = summarize_commit(commit);
  snapshot.message = summary.subject;
  snapshot.author = summary.author;
  snapshot.time = summary.time;
  GitObjects::FetchSubmodule submodules;
  if (origin.submodules) submodules = std::ref(fetcher);
  const std::string tree_id = git_header(text.payload, "tree");
  Result<tree::Tree> files = objects.files_of(tree_id, submodules);
  if (!files && files.error().is(Reason::kRequestEntityTooLarge) && !fetcher.etag().empty()) {
    fetcher.refuse_all(files.error());
    files = objects.files_of(tree_id, submodules);
  }
  snapshot.tree = TRY(std::move(files));
  return snapshot;
}

Result<Fetched> fetch_commit(const Job& job, bool incremental) {
  std::unique_ptr<GitLink> link = TRY(link_to_repository(job));
  GitRemote remote(*link);
  const GitRef ref = TRY(remote.find(job.origin));
  const bool is_known = ref.revision() == job.memo.revision;
  if (is_known && !lacks_submodules(job.memo)) return Fetched{.etag = job.memo.etag};
  if (const Error& last = job.memo.failure; last.details && last.details->uid == ref.name + ref.id) return last;

  GitObjects objects(job, ref.id.size(), incremental ? job.memo.objects() : tree::Tree());
  SubmoduleFetcher submodules(job, objects);
  auto snapshot = [&]() -> Result<Snapshot> {
    if (!objects.find(ref.id)) {
      Spool pack(job);
      TRY(remote.fetch(ref.id, objects.any_commit(), pack.sink()));
      link.reset();
      TRY(read_pack(job, pack.fd(), objects));
    }
    return check_out(job, ref, objects, submodules);
  }();
  if (snapshot && is_known && submodules.etag() == job.memo.etag) return Fetched{.etag = job.memo.etag};
  if (snapshot)
    return Fetched{.snapshot = std::move(*snapshot), .etag = submodules.etag(), .objects = objects.take_used()};
  Error& error = snapshot.error();
  if (error.code == kSignatureRefused || error.is(Reason::kRequestEntityTooLarge)) {
    auto details = std::make_shared<ErrorDetails>();
    details->uid = ref.name + ref.id;
    error.details = std::move(details);
  }
  return error;
}

}  // namespace

Result<Fetched> fetch_git(const Job& job) {
  if (!job.origin.pin.empty() && GitRef{.commit = job.origin.pin}.revision() == job.memo.revision &&
      !lacks_submodules(job.memo))
    return Fetched{.etag = job.memo.etag};
  if (job.memo.objects) {
    const uint64_t losses = job.store.losses();
    auto fetched = fetch_commit(job, true);
    if (fetched || (!fetched.error().is(Reason::kGone) && job.store.losses() == losses)) return fetched;
  }
  return fetch_commit(job, false);
}

}  // namespace skerry::source
