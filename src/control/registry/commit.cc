// How the write of one object goes to the store, with what its companions add.
#include "control/registry/registry_impl.h"
#include "control/registry/stored_form.h"
#include "kube/api/custom_kind.h"

namespace skerry::registry {
namespace {

// There is no result if the listener has heard of the write as of anybody's, or not at all.
api::ObjectPtr result_of_put(Write& write, int64_t revision) {
  return write.result ? std::move(write.result) : make_object(write.after, revision);
}

// A companion's write may hold locks or reservations, and another version of a custom kind may need a webhook.
bool can_defer(const store::Transaction& t, const Call* call) {
  return call != nullptr && call->hooks.decided != nullptr && t.operations.size() == 1 &&
         t.operations[0].value->size() <= DecidedWrite::kLargestBytes &&
         (call->row.custom == nullptr || call->row.custom->stored == nullptr);
}

}  // namespace

Status Registry::Impl::add_companions(store::Transaction& t, const ObjectWrite& write) const {
  for (const Companion* companion : companions) TRY(companion->add_to(t, write));
  return {};
}

Result<api::ObjectPtr> Registry::Impl::commit(store::Transaction t, Write write, Json* after,
                                              const Deferral& deferral) {
  const Collection& c = *write.collection;
  ObjectWrite about{c.name(), write.key, after, c.find(write.key)};
  TRY(add_companions(t, about));
  const auto turn = quotas.turn(t, write.key);
  if (turn) {  // Others have been charged meanwhile.
    t.operations.resize(1);
    about.before = c.find(write.key);
    TRY(add_companions(t, about));
  }
  const api::ObjectPtr before = std::move(about.before);
  auto writes = std::make_shared<Writes>();
  writes->writes.push_back(std::move(write));
  for (size_t i = 1; i < t.operations.size(); ++i)
    if (auto companion = write_of(t.operations[i], 0)) writes->writes.push_back(std::move(*companion));
  if (ExecutingUser::current != nullptr) writes->user = ExecutingUser::current->name;
  t.context = writes;
  Write& first = writes->writes[0];
  if (can_defer(t, deferral.call)) {
    // Memory is much cheaper to free on the CPU that has just used it. Observers of pods rarely look at a status write.
    const bool is_pod_status = c.name() == "pods" && deferral.call->request.subresource == "status";
    if (c.is_observed() && !is_pod_status) first.value = std::move(*after);
    defer(std::move(t), std::move(writes), deferral);
    return api::ObjectPtr();
  }
  // The value goes along, and comes back. After a failure the store may still hold the transaction.
  if (after) first.value = std::move(*after);
  const auto done = store.commit(std::move(t));
  if (after && done) *after = std::move(*first.value);
  else if (after) *after = *first.value;
  const int64_t revision = TRY(done);
  if (!first.deletes) return result_of_put(first, revision);
  if (first.result) return std::move(first.result);
  if (!before) return Error(Reason::kConflict, "the object has changed meanwhile");
  return with_revision(*before, revision);
}

void Registry::Impl::defer(store::Transaction t, std::shared_ptr<Writes> writes, const Deferral& deferral) {
  std::function<Error()> conflict_error;
  if (deferral.insists_on_name)
    conflict_error = [writes, row = deferral.call->row_ptr] {
      return already_exists(*row, writes->writes[0].after.meta.name);
    };
  auto respond = [this, writes = std::move(writes), row = deferral.call->row_ptr,
                  reply = deferral.reply](int64_t revision) -> Result<api::Response> {
    if (reply == Deferral::Reply::kCreatedStatus) return created_status_response();
    return object_response(TRY(views.show(*row, result_of_put(writes->writes[0], revision))),
                           reply == Deferral::Reply::kCreatedObject ? 201 : 200);
  };
  deferral.call->hooks.decided->emplace(store, std::move(t), std::move(respond), std::move(conflict_error));
}

Result<api::ObjectPtr> Registry::Impl::commit_put(Collection& c, const std::string& key, int64_t expected, Json& object,
                                                  std::string_view managed, const PutMode& mode) {
  Encoded encoded = TRY(encode(object, managed, c.selectable()));
  Write write{&c, key, false, std::move(encoded), nullptr};
  store::Transaction t;
  t.operations.push_back(
      {store::Operation::Kind::kPut, c.store_key(key), to_stored_form(c.name(), write.after.bytes), expected});
  t.is_volatile = mode.is_volatile;
  t.deletes = mode.deletes;
  t.keeps_going = mode.keeps_going;
  return commit(std::move(t), std::move(write), &object, mode.deferral);
}

Result<api::ObjectPtr> Registry::Impl::commit_delete(Collection& c, const std::string& key, int64_t expected) {
  store::Transaction t;
  t.operations.push_back({store::Operation::Kind::kDelete, c.store_key(key), nullptr, expected});
  t.deletes = true;
  return commit(std::move(t), {&c, key, true, {}, nullptr}, nullptr);
}

}  // namespace skerry::registry
