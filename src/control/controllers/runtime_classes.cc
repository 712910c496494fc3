#include "control/controllers/runtime_classes.h"

#include <algorithm>
#include <string>

#include "kube/api/batchv1.h"
#include "kube/api/runtime_class_defaults.h"
#include "kube/client/events.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

namespace classes = api::runtime_classes;

// Events expire, so the warning is repeated while the conflict lasts.
constexpr std::chrono::minutes kRepeatClassConflict{30};

bool has_class_label(const api::Object* node, const classes::Class& runtime_class) {
  const std::string* value = node ? api::find_label(node->meta().labels, runtime_class.node_label) : nullptr;
  return value != nullptr && *value == "true";
}

std::string class_conflict_message(const classes::Class& wanted, const std::string& handler) {
  return "A node has --enable-runtime " + std::string(wanted.name) + ", but this RuntimeClass has the handler " +
         in_quotes(handler) + " and is left unchanged. Delete it to get Skerry's class, or create a class of another " +
         "name with the handler " + in_quotes(wanted.handler) + " and the node selector " +
         std::string(wanted.node_label) + "=true";
}

// Its keys are the names of the classes.
class RuntimeClassInstaller final : public client::AddOn, client::Reconciler {
 public:
  explicit RuntimeClassInstaller(client::AddOnContext& context)
      : client_(context.client),
        nodes_(context.caches.of(api::kNodes)),
        classes_(context.caches.of(api::kRuntimeClasses)),
        events_(context.client, context.executor, "runtime-classes"),
        queue_("runtime-classes", *this, context.executor) {
    nodes_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      for (const classes::Class& one : classes::kAll)
        if (has_class_label(after.get(), one) && !has_class_label(before.get(), one))
          queue_.enqueue(std::string(one.name));
    });
    classes_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      queue_.enqueue((after ? after : before)->meta().name);
    });
  }

  void start() override { queue_.start(); }
  void stop() override {
    queue_.stop();
    events_.stop();
  }

 private:
  Result<client::Outcome> reconcile(const client::Key& name) override {
    const classes::Class* wanted = classes::find_by_name(name);
    const auto enables_it = [&](const api::ObjectPtr& node) { return has_class_label(node.get(), *wanted); };
    if (wanted == nullptr || std::ranges::none_of(nodes_.all(), enables_it)) return client::Outcome{};

    const api::ObjectPtr existing = classes_.get(name);
    if (!existing) {
      const auto created = client_.create(api::kRuntimeClasses, "", runtime_class_object(*wanted));
      if (!created && !created.error().is(Reason::kAlreadyExists)) return created.error();
      return client::Outcome{};
    }
    const std::string handler = json::str(existing->json(), "handler");
    if (handler == wanted->handler) return client::Outcome{};
    events_.record(client::reference_to(api::kRuntimeClasses, "RuntimeClass", *existing), "Warning",
                   "RuntimeClassConflict", class_conflict_message(*wanted, handler));
    return client::Outcome{kRepeatClassConflict};
  }

  client::Client& client_;
  client::Cache& nodes_;
  client::Cache& classes_;
  client::EventRecorder events_;
  client::Controller queue_;
};

// All workloads but CronJobs have their template where a Job has it.
bool names_runtime_class(const api::Object& workload) {
  const json::View view = api::untyped_view(workload);
  const auto of_cron_job = api::batchv1::CronJob(view).spec().job_template().spec();
  const auto spec = of_cron_job ? of_cron_job : api::batchv1::Job(view).spec();
  return !spec.template_().spec().runtime_class_name().empty();
}

}  // namespace

Json runtime_class_object(const classes::Class& runtime_class) {
  Json object;
  object["apiVersion"] = api::kRuntimeClasses.api_version();
  object["kind"] = "RuntimeClass";
  object["metadata"]["name"] = runtime_class.name;
  object["handler"] = runtime_class.handler;
  object["scheduling"]["nodeSelector"][std::string(runtime_class.node_label)] = "true";
  if (runtime_class.name == classes::kVm.name) object["overhead"]["podFixed"]["memory"] = classes::kVmMemoryOverhead;
  return object;
}

Status install_common_runtime_classes(client::Client& client) {
  for (const char* name : {"crun", "nvidia", "nvidia-experimental"}) {
    if (client.get(api::kRuntimeClasses, "", name)) continue;
    Json object = {{"apiVersion", api::kRuntimeClasses.api_version()}, {"kind", "RuntimeClass"}, {"handler", name}};
    object["metadata"]["name"] = name;
    object["metadata"]["labels"]["skerry.io/built-in"] = "true";
    const auto created = client.create(api::kRuntimeClasses, "", std::move(object));
    if (!created && !created.error().is(Reason::kAlreadyExists)) return created.error();
  }
  return {};
}

bool enables_runtime_class(const api::Object& node) {
  return std::ranges::any_of(classes::kAll, [&](const classes::Class& one) { return has_class_label(&node, one); });
}

Result<std::unique_ptr<client::AddOn>> make_runtime_class_installer(client::AddOnContext& context) {
  return std::unique_ptr<client::AddOn>(std::make_unique<RuntimeClassInstaller>(context));
}

void retry_when_runtime_class_appears(client::CacheSet& caches, const api::Gvr& workloads, client::Controller& queue) {
  client::Cache& all = caches.of(workloads);
  caches.of(api::kRuntimeClasses).add_handler([&all, &queue](const api::ObjectPtr& before, const api::ObjectPtr&) {
    if (before) return;
    for (const api::ObjectPtr& workload : all.all())
      if (names_runtime_class(*workload)) queue.enqueue(workload->key());
  });
}

}  // namespace skerry::controllers
