#include "control/keda/controller.h"

#include <algorithm>

#include "control/controllers/autoscaling/rank.h"
#include "control/controllers/object_util.h"
#include "control/controllers/original_controller.h"
#include "control/keda/hpa_keeper.h"
#include "control/keda/plan.h"
#include "control/keda/readings.h"
#include "control/keda/status.h"
#include "kube/api/finalizers.h"
#include "kube/api/scaled_object.h"
#include "kube/client/add_on_slot.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "lib/base/fair_shares.h"
#include "lib/base/strings.h"

namespace skerry::keda {
namespace {

constexpr size_t kPolledAtOnce = 8;
constexpr milliseconds kAskForTurnAgain{200};
constexpr char kFinalizer[] = "finalizer.keda.sh";

bool restores_replicas(const Json& scaled_object) {
  return json::boolean(scaled_object, {"spec", "advanced", "restoreToOriginalReplicaCount"});
}

// After a restore, the target has the replicas that it was last scaled to.
int64_t original_replicas(const Json& scaled_object, int64_t current) {
  const auto count = parse_int(controllers::annotation(scaled_object, api::scaled_object::kOriginalReplicas));
  return count && *count >= 0 && *count <= INT32_MAX ? *count : current;
}

milliseconds polling_of(const Json& scaled_object) { return parse_pause(scaled_object).value_or(Spec()).polling; }

// All that a ScaledObject's Spec and Readings are made from.
Json settings_of(const Json& scaled_object) {
  return Json::array({json::find(scaled_object, "spec"), json::find(scaled_object, {"metadata", "annotations"})});
}

class Controller final : public client::AddOn, client::Reconciler {
 public:
  using Slot = client::AddOnSlot<Controller>;

  Controller(client::AddOnContext& context, std::shared_ptr<Slot> slot)
      : context_(context),
        slot_(std::move(slot)),
        objects_(context.caches.of(scaled_objects_gvr())),
        operator_(context.client, context.caches.of(api::kDeployments), "keda", [this] { enqueue_all(); }),
        hpas_(context),
        events_(context.client, context.executor, "keda-operator"),
        turns_(kPolledAtOnce),
        queue_("keda", *this, context.executor, kPolledAtOnce) {
    objects_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (!before || !after || after->meta().deleting || before->meta().uid != after->meta().uid ||
          settings_of(before->json()) != settings_of(after->json()))
        queue_.enqueue((after ? after : before)->key());
    });
  }

  void start() override {
    slot_->set(*this);
    queue_.start();
  }
  void stop() override {
    stopped_ = true;
    slot_->clear();
    queue_.stop();
    events_.stop();
  }

  Result<double> metric(const client::Key& key, const std::string& name) {
    std::shared_ptr<Readings> readings;
    if (auto all = readings_.lock(); all->contains(key)) readings = all->at(key);
    if (readings) return readings->metric(name);
    if (TRY(operator_.is_in_charge(scaled_objects_gvr(), api::split_key(key).first)))
      return Error(Reason::kNotFound, "the ScaledObject " + key + " is left to KEDA's operator");
    return Error(Reason::kServiceUnavailable, "the ScaledObject " + key + " is not ready");
  }

 private:
  // Of one object, between its polls. Only its reconcile uses it.
  struct Memory {
    std::string uid{};
    Json settings{};
    std::shared_ptr<Readings> readings{};
    HpaKeeper::Applied hpa{};
    std::optional<MonoTime> last_active{};
    MonoTime first_seen{};
  };
  struct Poll {
    const api::Object& object;
    const Json& value;
    Memory& memory;
    StatusBuilder status;
    const client::ObjectReference about;
  };

  void enqueue_all() {
    for (const api::ObjectPtr& object : objects_.all()) queue_.enqueue(object->key());
  }

  Result<client::Outcome> reconcile(const client::Key& key) override {
    api::ObjectPtr object = objects_.get(key);
    const bool is_left = object && TRY(operator_.is_in_charge(scaled_objects_gvr(), object->meta().ns));
    if (!object || object->meta().deleting || is_left) {
      readings_.lock()->erase(key);
      if (is_left && memories_.lock()->contains(key)) TRY(hand_over(*object));
      memories_.lock()->erase(key);
      // No watch reports a change of the operator's rights.
      if (is_left) return client::Outcome{polling_of(object->json())};
      if (object) TRY(finalize(*object));
      return client::Outcome{};
    }
    const auto turn = turns_.take(object->meta().ns, 1);
    if (!turn) return client::Outcome{kAskForTurnAgain};

    // The cache may not show the status of the last poll yet.
    object = TRY(context_.client.get(scaled_objects_gvr(), object->meta().ns, object->meta().name));
    const Json value = object->json();
    TRY(set_finalizer(*object, value, restores_replicas(value)));
    Poll poll{*object, value, memory_of(*object, value), StatusBuilder(value),
              client::reference_to(scaled_objects_gvr(), "ScaledObject", *object)};
    const Status done = carry_out(poll);
    if (stopped_) return client::Outcome{};
    if (!done && done.error().is(Reason::kConflict)) return done.error();
    if (!done && poll.status.set_refused(done.error().message))
      events_.record(poll.about, "Warning", api::scaled_object::kCheckFailed, done.error().message);
    TRY(write_status(poll));
    return client::Outcome{polling_of(value)};
  }

  // That operator may never start, and the status must then not stay Ready.
  Status hand_over(const api::Object& object) {
    const Json value = TRY(context_.client.get(scaled_objects_gvr(), object.meta().ns, object.meta().name))->json();
    StatusBuilder status(value);
    status.set_left_to_keda();
    TRY(controllers::write_status(context_.client, scaled_objects_gvr(), value, status.value(),
                                  {"originalReplicaCount", "pausedReplicaCount"}));
    events_.record(client::reference_to(scaled_objects_gvr(), "ScaledObject", object), "Normal", "LeftToKEDA",
                   "KEDA's operator is installed, so the built-in controller no longer scales the target");
    return {};
  }

  Memory& memory_of(const api::Object& object, const Json& value) {
    auto all = memories_.lock();
    Memory& memory = (*all)[object.key()];
    if (memory.uid == object.meta().uid) return memory;
    memory = {.uid = object.meta().uid, .first_seen = context_.clock.mono()};
    if (!json::find(value, {"status", "lastActiveTime"}).is_null()) memory.last_active = memory.first_seen;
    return memory;
  }

  Status carry_out(Poll& poll) {
    const api::Meta& meta = poll.object.meta();
    const Result<TargetScale> target = check(poll);
    if (!target || !poll.memory.readings) readings_.lock()->erase(poll.object.key());
    if (!target) return target.error();
    // The count to restore must be stored before anything is scaled.
    if (poll.status.set_target(target_of(poll.value), target->gvr, original_replicas(poll.value, target->replicas())))
      TRY(write_status(poll));
    if (!poll.memory.readings) return pause(poll, *target);

    Readings& readings = *poll.memory.readings;
    const Spec& spec = readings.spec();
    (*readings_.lock())[poll.object.key()] = poll.memory.readings;
    const api::ObjectPtr hpa = TRY(hpas_.keep(spec, meta, poll.value, poll.memory.hpa));
    poll.status.set_running(spec, hpa->json());
    const Activity activity = poll_triggers(poll, readings);
    // The triggers may have taken seconds, in which the HPA may have scaled the target.
    const TargetScale now = TRY(TargetScale::read(context_, meta.ns, spec.target));
    const int64_t wanted = replicas_for(spec, now.replicas(), activity);
    poll.status.set_activity(activity, wanted > 0 && spec.idles_at_zero, format_rfc3339(context_.clock.now()));
    return scale(poll, now, wanted);
  }

  // Brings the readings up to date. They are null if the object is paused.
  Result<TargetScale> check(Poll& poll) {
    Memory& memory = poll.memory;
    if (const Json settings = settings_of(poll.value); settings != memory.settings) {
      memory.readings = nullptr;
      memory.settings = nullptr;
      if (!TRY(parse_pause(poll.value)).is_paused)
        memory.readings = std::make_shared<Readings>(context_, stopped_, poll.value, TRY(Spec::parse(poll.value)));
      memory.settings = settings;
    }
    const Json target = target_of(poll.value);
    for (const api::ObjectPtr& other : objects_.in_namespace(poll.object.meta().ns))
      if (const Json value = other->json(); !other->meta().deleting &&
                                            controllers::rank_of(value) < controllers::rank_of(poll.value) &&
                                            is_same_target(target_of(value), target)) {
        TRY(hpas_.remove_all(poll.object.meta()));
        return Error(Reason::kInvalid,
                     "spec.scaleTargetRef: the ScaledObject " + other->meta().name + " already scales it");
      }
    return TargetScale::read(context_, poll.object.meta().ns, target);
  }

  Status pause(Poll& poll, const TargetScale& target) {
    const Spec spec = TRY(parse_pause(poll.value));
    TRY(hpas_.remove_all(poll.object.meta()));
    poll.status.set_paused(spec.paused_replicas);
    return scale(poll, target, spec.paused_replicas.value_or(target.replicas()));
  }

  Activity poll_triggers(Poll& poll, Readings& readings) {
    const Spec& spec = readings.spec();
    Activity activity{.is_active = spec.is_forced_active || std::ranges::none_of(spec.triggers, &Trigger::is_external)};
    std::map<size_t, Reading> all;
    for (size_t i = 0; i < spec.triggers.size(); ++i) {
      if (!spec.triggers[i].is_external()) continue;
      const Reading& reading = all[i] = readings.read(spec.triggers[i]);
      activity.is_active |= reading.is_active;
      activity.is_unknown |= !reading.value;
    }
    if (const std::string failure = poll.status.set_readings(spec, all); !failure.empty() && !stopped_)
      events_.record(poll.about, "Warning", "KEDAScalerFailed", failure);
    const MonoTime now = context_.clock.mono();
    Memory& memory = poll.memory;
    if (activity.is_active) memory.last_active = now;
    activity.has_cooled_down = now - memory.first_seen >= spec.initial_cooldown &&
                               (!memory.last_active || now - *memory.last_active >= spec.cooldown);
    return activity;
  }

  Status scale(const Poll& poll, const TargetScale& target, int64_t wanted) {
    if (wanted == target.replicas() || stopped_) return {};
    TRY(target.set_replicas(context_.client, wanted));
    events_.record(poll.about, "Normal",
                   wanted > target.replicas() ? "KEDAScaleTargetActivated" : "KEDAScaleTargetDeactivated",
                   "Scaled the target from " + std::to_string(target.replicas()) + " to " + std::to_string(wanted));
    return {};
  }

  Status write_status(const Poll& poll) {
    const api::ObjectPtr stored = TRY(context_.client.get(scaled_objects_gvr(), poll.about.ns, poll.about.name));
    if (stored->meta().uid != poll.about.uid) return {};
    return controllers::write_status(context_.client, scaled_objects_gvr(), stored->json(), poll.status.value(),
                                     {"originalReplicaCount", "pausedReplicaCount"});
  }

  // Only an object that restores its target has the finalizer, so that others can be deleted without this controller.
  Status set_finalizer(const api::Object& object, const Json& value, bool wanted) {
    const auto finalizers = api::changed_finalizers(value, kFinalizer, wanted);
    if (!finalizers) return {};
    const api::Meta& meta = object.meta();
    TRY(context_.client.patch(scaled_objects_gvr(), meta.ns, meta.name, api::PatchType::kMerge,
                              api::finalizers_patch(*finalizers, std::to_string(meta.revision))));
    return {};
  }

  Status finalize(const api::Object& object) {
    const Json value = object.json();
    if (!controllers::has_finalizer(value, kFinalizer)) return {};
    const int64_t original = json::integer(value, {"status", "originalReplicaCount"}, -1);
    if (restores_replicas(value) && original >= 0) {
      TRY(hpas_.remove_all(object.meta()));
      // A target that is gone, or whose kind is, must not block the deletion.
      const auto target = TargetScale::read(context_, object.meta().ns, target_of(value));
      TRY(controllers::ignore_not_found(target ? target->set_replicas(context_.client, original)
                                               : Status(target.error())));
    }
    return controllers::ignore_not_found(set_finalizer(object, value, false));
  }

  client::AddOnContext& context_;
  const std::shared_ptr<Slot> slot_;
  client::Cache& objects_;
  controllers::OriginalController operator_;
  HpaKeeper hpas_;
  client::EventRecorder events_;
  FairShares turns_;  // by namespace
  std::atomic<bool> stopped_{false};
  Guarded<std::map<client::Key, Memory>> memories_;
  Guarded<std::map<client::Key, std::shared_ptr<Readings>>> readings_;  // of the objects that are ready
  client::Controller queue_;
};

}  // namespace

Parts make_parts() {
  const auto slot = std::make_shared<Controller::Slot>("the controller of ScaledObjects");
  const auto make = [slot](client::AddOnContext& context) -> Result<std::unique_ptr<client::AddOn>> {
    return std::unique_ptr<client::AddOn>(std::make_unique<Controller>(context, slot));
  };
  const auto metrics = [slot](const std::string& ns, const std::string& name, const std::string& metric) {
    bool is_running = false;
    const Result<double> value = slot->call([&](Controller& controller) {
      is_running = true;
      return controller.metric(api::make_key(ns, name), metric);
    });
    return is_running ? value : Error(Reason::kNotFound, value.error().message);
  };
  return {make, metrics};
}

}  // namespace skerry::keda
