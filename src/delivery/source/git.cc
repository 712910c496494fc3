#include "delivery/source/commit_summary.h"
#include "delivery/source/git_objects.h"
#include "delivery/source/git_remote.h"
#include "delivery/source/signatures.h"
#include "delivery/source/spool.h"
#include "lib/base/strings.h"

namespace skerry::source {

namespace {

Error not_verified(const std::string& what, const std::string& why) {
  Error error(Reason::kForbidden, what + " " + why);
  error.code = kSignatureRefused;
  return error;
}

Result<std::string> signer_of(const std::string& what, const SignedText& text, const Secret& keys) {
  auto signer = verify_signature(text, keys);
  if (!signer) return not_verified(what, signer.error().message);
  return signer;
}

Result<Snapshot> check_out(const Origin& origin, const GitRef& ref, GitObjects& objects) {
  Snapshot snapshot{.revision = ref.revision()};
  if (origin.verify_tag) {
    if (ref.id == ref.commit) return not_verified(snapshot.revision, "is not a signed tag");
    const std::string tag = TRY(objects.read(ref.id, GitType::kTag)), what = "the tag " + snapshot.revision;
    const SignedText text = signed_tag(tag);
    snapshot.signer = TRY(signer_of(what, text, origin.keys));
    // Or whoever can push could offer an old release as the newest.
    if ("refs/tags/" + git_header(text.payload, "tag") != ref.name || git_header(text.payload, "object") != ref.commit)
      return not_verified(what, "was signed under another name, or for another commit");
  }
  const std::string commit = TRY(objects.read(ref.commit, GitType::kCommit));
  const SignedText text = signed_commit(commit, ref.commit.size() == 40 ? "gpgsig" : "gpgsig-sha256");
  if (origin.verify_commit) snapshot.signer = TRY(signer_of("the commit " + ref.commit, text, origin.keys));
  const CommitSummary summary = summarize_commit(commit);
  snapshot.message = summary.subject;
  snapshot.author = summary.author;
  snapshot.time = summary.time;
  snapshot.tree = TRY(objects.files_of(git_header(text.payload, "tree")));
  return snapshot;
}

Result<Fetched> fetch_commit(const Job& job, bool incremental) {
  const std::string url = to_lower(job.origin.url);
  std::unique_ptr<GitLink> link =
      url.starts_with("https://") || url.starts_with("http://") ? link_by_http(job) : TRY(link_by_ssh(job));
  GitRemote remote(*link);
  const GitRef ref = TRY(remote.find(job.origin));
  if (ref.revision() == job.memo.revision) return Fetched{};
  if (const Error& last = job.memo.failure; last.details && last.details->uid == ref.name + ref.id) return last;

  GitObjects objects(job, ref.id.size(), incremental ? job.memo.objects() : tree::Tree());
  auto snapshot = [&]() -> Result<Snapshot> {
    if (!objects.find(ref.id)) {
      Spool pack(job);
      TRY(remote.fetch(ref.id, objects.any_commit(), pack.sink()));
      link.reset();
      TRY(read_pack(job, pack.fd(), objects));
    }
    return check_out(job.origin, ref, objects);
  }();
  if (snapshot) return Fetched{.snapshot = std::move(*snapshot), .objects = objects.take_used()};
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
  if (!job.origin.pin.empty() && GitRef{.commit = job.origin.pin}.revision() == job.memo.revision) return Fetched{};
  if (job.memo.objects) {
    const uint64_t losses = job.store.losses();
    auto fetched = fetch_commit(job, true);
    if (fetched || (!fetched.error().is(Reason::kGone) && job.store.losses() == losses)) return fetched;
  }
  return fetch_commit(job, false);
}

}  // namespace skerry::source
