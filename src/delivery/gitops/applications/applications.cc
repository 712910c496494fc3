#include "delivery/gitops/applications/applications.h"

#include "delivery/gitops/applications/pass.h"
#include "delivery/gitops/restore/removed_applications.h"
#include "delivery/gitops/restore/restore_barrier.h"
#include "delivery/gitops/translate/preparing_renderer.h"
#include "lib/base/log.h"

namespace skerry::gitops {
namespace {

constexpr size_t kApplicationsAtOnce = 2;  // of a queue; each may have a process that renders
constexpr milliseconds kGatherChanges{25};

// Anything but what a pass writes itself.
bool asks_for_pass(const api::Object& before, const api::Object& after) {
  return before.meta().uid != after.meta().uid || before.meta().generation != after.meta().generation ||
         after.meta().deleting || !after.meta().has_finalizers ||
         json::find(before.json(), {"metadata", "annotations"}) !=
             json::find(after.json(), {"metadata", "annotations"});
}

class ApplicationController final : public client::AddOn, client::Reconciler {
 public:
  ApplicationController(client::AddOnContext& context, Sources& sources, std::unique_ptr<render::Renderer> renderer,
                        Translator* translator)
      : no_dialects_(translator ? nullptr
                                : std::make_unique<Translator>(context, sources, std::vector<DialectChoice>())),
        translator_(translator ? *translator : *no_dialects_),
        cache_(context.caches.of(applications_gvr())),
        own_("gitops", *this, context.executor, kApplicationsAtOnce),
        tenants_("gitops-tenants", *this, context.executor, kApplicationsAtOnce),
        events_(context.client, context.executor, "gitops"),
        releases_(context),
        interests_(context, [this](const std::string& key) { wake(key); }),
        intents_(context, sources, translator_, [this](const std::string& key) { wake(key); }),
        renderer_(std::move(renderer)),
        shared_{context, sources, releases_, interests_, intents_, events_, *renderer_, translator_} {
    sources.hub_link().backlog = [this](const std::string& ns) { return intents_.backlog(ns); };
    cache_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      const std::string key = (after ? after : before)->key();
      if (!before || !after || asks_for_pass(*before, *after)) queue_of(key).enqueue(key);
    });
  }

  void start() override {
    std::vector<std::string> uids;
    for (const api::ObjectPtr& application : cache_.all()) uids.push_back(application->meta().uid);
    releases_.keep_applications(uids);
    own_.start();
    tenants_.start();
  }

  void stop() override {
    renderer_->stop();  // first: the queues wait for their passes
    tenants_.stop();
    own_.stop();
    interests_.stop();
    events_.stop();
  }

 private:
  // Slow charts and webhooks of tenants cannot take the turns of the cluster's own Applications.
  client::Controller& queue_of(const std::string& key) {
    return api::split_key(key).first == kAdministratorsNamespace ? own_ : tenants_;
  }

  void wake(const std::string& key) { queue_of(key).enqueue_after(key, kGatherChanges); }

  // A failure must not stop the deletion, because the Application's own webhook may be the cause.
  void note_removal(const api::Object& application) {
    if (const Status noted = remember_removal(shared_.context.client, releases_, application.json()); !noted)
      LOG_WARN("gitops", application.key() << ": cannot record its removal: " << noted.error().message);
  }

  Result<client::Outcome> reconcile(const client::Key& key) override {
    const auto [ns, name] = api::split_key(key);
    // Not from the cache: a pass must see the record that the last one wrote.
    auto application = shared_.context.client.get(applications_gvr(), ns, name);
    if (application) application = pass_restore_barrier(shared_.context.client, *application);
    if (!application && !application.error().is(Reason::kNotFound)) return application.error();
    ApplicationPass::Memory& memory = (*memories_.lock())[key];
    if (const std::string uid = application ? (*application)->meta().uid : ""; uid != memory.uid) {
      if (!memory.uid.empty()) releases_.keep_releases(memory.uid, {});
      memory = {};
      memory.uid = uid;
    }
    Result<client::Outcome> outcome = client::Outcome();
    if (application) {
      if ((*application)->meta().deleting) note_removal(**application);
      const PreparingRenderer renderer(*renderer_, translator_, **application);
      const ApplicationPass::Shared shared{shared_.context, shared_.sources, releases_, interests_,
                                           intents_,        events_,         renderer,  translator_};
      outcome = ApplicationPass(shared, memory, **application).run();
    } else {
      memories_.lock()->erase(key);
      intents_.publish(key, std::nullopt);
    }
    interests_.settle(key);
    return outcome;
  }

  const std::unique_ptr<Translator> no_dialects_;
  Translator& translator_;
  client::Cache& cache_;
  client::Controller own_, tenants_;
  client::EventRecorder events_;
  ReleaseStore releases_;
  Interests interests_;
  Intents intents_;
  const std::unique_ptr<render::Renderer> renderer_;
  const ApplicationPass::Shared shared_;
  Guarded<std::map<std::string, ApplicationPass::Memory>> memories_;  // an entry is its pass's alone
};

}  // namespace

std::unique_ptr<client::AddOn> make_applications(client::AddOnContext& context, Sources& sources,
                                                 std::unique_ptr<render::Renderer> renderer, Translator* translator) {
  return std::make_unique<ApplicationController>(context, sources, std::move(renderer), translator);
}

}  // namespace skerry::gitops
