#include "ops/local_api/merge.h"

#include <algorithm>

#include "kube/api/node.h"
#include "kube/client/server_away.h"
#include "kube/kubeconfig/proof.h"
#include "lib/json/patch.h"
#include "ops/local_api/rights.h"

namespace skerry::onsite {
namespace {

using Batch = std::vector<Change*>;

bool only_scales(const Change* change) {
  return change->fields.size() == 1 && change->fields[0].path == Path{"f:spec", "f:replicas"};
}

bool overlap(const Change& a, const Change& b) {
  for (const Field& x : a.fields)
    for (const Field& y : b.fields)
      if (a.uid == b.uid && (leads_to(x.path, y.path) || leads_to(y.path, x.path))) return true;
  return false;
}

Result<api::UserInfo> author_of(const Change& change, const std::string& node, const std::string& authorities,
                                WallTime now) {
  if (change.certificate.empty()) return root_of(node);
  if (!change.first_use)
    return Error(Reason::kUnauthorized, "its signature was used before, or is for another change set");
  auto user = signer_of(change.certificate, kubeconfig::kToChange, change.digest(), change.signature, authorities, now);
  if (user && user->name != change.by) return Error(Reason::kUnauthorized, "another user has signed it");
  return user;
}

// Asked before the object is looked at: whether there is a conflict would tell a node what stands in it.
Result<bool> may_patch(client::Client& client, const api::UserInfo& user, const Change& change, const char* sub) {
  Json review;
  Json& spec = review["spec"];
  spec["user"] = user.name;
  spec["groups"] = user.groups;
  Json& what = spec["resourceAttributes"];
  what["verb"] = "patch";
  what["group"] = change.gvr.group;
  what["resource"] = change.gvr.resource;
  what["subresource"] = sub;
  what["namespace"] = change.ns;
  what["name"] = change.name;
  const auto answer = TRY(client.create({"authorization.k8s.io", "v1", "subjectaccessreviews"}, "", std::move(review)));
  return json::boolean(answer->json(), {"status", "allowed"});
}

// On the condition that the object is still `before`.
Status write_fields(client::Client& client, const Change& change, const std::string& node, const Json& before,
                    const Json& after, const char* subresource) {
  api::Request request;
  request.verb = api::Verb::kPatch;
  request.gvr = change.gvr;
  request.ns = change.ns;
  request.name = change.name;
  request.subresource = subresource;
  request.patch_type = api::PatchType::kMerge;
  request.options.field_manager = ("on-site:" + node).substr(0, 128);
  request.body = json::make_merge_patch(before, after);
  request.body["metadata"]["resourceVersion"] = json::str(before, {"metadata", "resourceVersion"});
  TRY(client.send(std::move(request)));
  return {};
}

Result<api::ObjectPtr> object_of(client::Client& client, const Change& change) {
  auto object = client.get(change.gvr, change.ns, change.name);
  if (object ? (*object)->meta().uid != change.uid : object.error().is(Reason::kNotFound))
    return Error(Reason::kGone, "the object was deleted meanwhile");
  return object;
}

Status delete_pod(client::Client& client, const Change& change) {
  api::Options options;
  options.precondition_uid = change.pod_uid;
  const Status done = client.remove(api::kPods, change.ns, change.pod, options);
  return done || done.error().is(Reason::kNotFound) || done.error().is(Reason::kConflict) ? Status() : done;
}

void settle(Change& change, State state, std::string why) {
  change.state = state;
  change.why = std::move(why).substr(0, 500);
}

// One write for all that one person did to one object in a row: the cluster does not roll out what was undone.
Status merge_batch(const Batch& batch, const api::UserInfo& user, const std::string& node,
                   client::AddOnContext& context) {
  const Change& first = *batch[0];
  const bool whole = TRY(may_patch(context.client, user, first, ""));
  if (!whole && !(std::ranges::all_of(batch, only_scales) && TRY(may_patch(context.client, user, first, "scale"))))
    return Error(Reason::kForbidden, "user \"" + user.name + "\" may not patch it");
  const api::ObjectPtr object = TRY(object_of(context.client, first));
  const api::MergeType type = type_of(first.gvr);
  const Json before = object->json();
  Json after = before;
  bool there = true;  // as after a server that stopped between this write and that of the ledger
  for (const Change* change : batch)
    for (const Field& field : change->fields) there = put_field(type, after, field) && there;
  there = there && after == before;
  after = before;
  for (Change* change : there ? Batch() : batch)
    if (const Fields taken = merge_fields(type, after, change->fields); !taken.empty())
      settle(*change, State::kConflict, conflict_text(taken, *object));
  if (after != before) TRY(write_fields(*context.as_user(user), first, node, before, after, whole ? "" : "scale"));
  for (Change* change : batch)
    if (change->state == State::kPending) settle(*change, State::kMerged, "with the rights of \"" + user.name + "\"");
  return {};
}

}  // namespace

bool merge_pending(Changes& changes, const std::string& node, const std::string& authorities,
                   client::AddOnContext& context) {
  bool done = true;
  const WallTime now = context.clock.now();
  std::vector<bool> tried(changes.size());
  for (size_t i = 0; i < changes.size(); ++i) {
    Change& first = changes[i];
    if (first.state != State::kPending || tried[i]) continue;
    const auto waits_for = [&](const Change& change) -> const Change* {
      for (size_t k = 0; k < i; ++k)
        if (changes[k].state == State::kPending && overlap(changes[k], change)) return &changes[k];
      return nullptr;
    };
    Batch batch{&first};
    Status merged;
    const auto user = author_of(first, node, authorities, now);
    if (!first.pod.empty()) {  // a node may delete its pods anyway
      merged = delete_pod(*context.as_user({api::user_of_node(node), "", {"system:nodes"}, {}}), first);
      if (merged) settle(first, State::kMerged, "with the rights of the node");
    } else if (!user) {
      merged = user.error();
    } else if (const Change* earlier = waits_for(first)) {
      merged = Error(Reason::kForbidden, "it builds on change " + std::to_string(earlier->id));
    } else {
      for (size_t k = i + 1; k < changes.size(); ++k) {
        Change& next = changes[k];
        if (next.state != State::kPending || next.uid != first.uid || !next.pod.empty()) continue;
        if (next.certificate != first.certificate || next.gvr != first.gvr || waits_for(next) ||
            !author_of(next, node, authorities, now))
          break;
        batch.push_back(&next);
        tried[k] = true;
      }
      merged = merge_batch(batch, *user, node, context);
    }
    if (merged) continue;
    const Error& error = merged.error();
    if (error.is(Reason::kConflict) || (!error.is(Reason::kUnauthorized) && client::try_later(error))) done = false;
    for (Change* change : batch)
      if (change->state == State::kPending && !error.is(Reason::kConflict))
        settle(*change, error.is(Reason::kGone) ? State::kConflict : State::kPending, error.message);
  }
  return done;
}

Status force_change(client::Client& client, const Change& change, const std::string& node) {
  if (!change.pod.empty()) return delete_pod(client, change);
  for (int attempt = 0;; ++attempt) {
    const Json before = TRY(object_of(client, change))->json();
    Json after = before;
    for (const Field& field : change.fields)
      if (!put_field(type_of(change.gvr), after, field))
        return Error(Reason::kInvalid, "there is no " + path_text(field.path) + " any more");
    const Status written = write_fields(client, change, node, before, after, "");
    if (written || !written.error().is(Reason::kConflict) || attempt == 5) return written;
  }
}

}  // namespace skerry::onsite
