#include "users.h"

#include <algorithm>

#include "kube/api/autonomy.h"
#include "lib/base/strings.h"

namespace skerry::sim {
namespace {

int64_t value_of(const api::ObjectPtr& object) {
  return parse_int(json::str(object->json(), {"data", "value"})).value_or(0);
}

// A workload of one container.
Json workload(const char* kind, const std::string& name, Json spec) {
  const Json labels = {{kLabel, name}};
  Json container = {{"name", "main"}, {"image", name + ":1"}};
  if (one_in(2))
    container["env"] = {
        {{"name", "VALUE"},
         {"valueFrom", {{"configMapKeyRef", {{"name", "value-0"}, {"key", "value"}, {"optional", true}}}}}}};
  Json pod = {{"containers", {container}}, {"terminationGracePeriodSeconds", one_in(2) ? 30 : 2}};
  if (one_in(2)) pod["automountServiceAccountToken"] = false;
  spec["selector"] = {{"matchLabels", labels}};
  spec["template"] = {{"metadata", {{"labels", labels}}}, {"spec", pod}};
  if (one_in(3)) spec["template"]["metadata"]["annotations"][api::kAutonomy] = some_autonomy();
  return {
      {"apiVersion", "apps/v1"}, {"kind", kind}, {"metadata", {{"name", name}, {"labels", labels}}}, {"spec", spec}};
}

// Some ask for an address or a port that others want, too.
Json service(const std::string& name) {
  Json spec = {{"selector", {{kLabel, name}}}, {"ports", {{{"port", 80}}}}};
  if (one_in(3)) spec["clusterIP"] = "10.43.7." + std::to_string(1 + below(2));
  if (one_in(2)) spec["type"] = "NodePort";
  if (spec.contains("type") && one_in(2)) spec["ports"][0]["nodePort"] = 30000 + below(2);
  return {{"apiVersion", "v1"}, {"kind", "Service"}, {"metadata", {{"name", name}}}, {"spec", spec}};
}

}  // namespace

User::User(const std::string& name, const std::string& address, const client::RemoteOptions& way, History& history)
    : wire_(address), process_(make_process(name)), uplink_(way, clock_), history_(history) {
  process_.wire = &wire_;
}

void User::begin(std::function<void()> work) {
  ++threads_;
  start(process_, [this, work = std::move(work)] {
    while (!stopping_) work();
    --threads_;
  });
}

void User::meanwhile(std::function<void()> work) {
  ++threads_;
  start(process_, [this, work = std::move(work)] {
    work();
    --threads_;
  });
}

// He works for a while, in all his threads, and then rests: what many do at once finds more than what is spread out,
// and hours in which nobody does anything cost nothing.
void User::pause(Time longest) {
  if (now() >= rests_from_) {
    works_from_ = now() + (rests_from_ == 0 ? 0 : between(0, 3 * kMinute));
    rests_from_ = works_from_ + between(5 * kSecond, kMinute);
  }
  const Time end = std::max(now(), works_from_) + between(0, longest);
  while (now() < end && !stopping_) (void)wait_on(&stopping_, end);
}

Result<api::ObjectPtr> User::read(const std::string& key) {
  Read r{key, 0, now(), 0, 0};
  auto found = uplink_.get(api::kConfigMaps, kNamespace, key);
  if (!found && !found.error().is(Reason::kNotFound)) return found;
  r.done = now();
  if (found) r.value = value_of(*found);
  history_.reads.push_back(r);
  return found;
}

void User::write_values(const std::string& key) {
  begin([this, key, value = std::make_shared<int64_t>(0)] {
    pause(3 * kSecond);
    auto found = read(key);
    if (!found && !found.error().is(Reason::kNotFound)) return;
    const size_t index = history_.writes.size();
    history_.writes.push_back({key, ++*value, now(), kForever, 0});
    // On the condition that nothing came between: what was sent before and is still on its way can do no harm.
    Json object =
        found ? (*found)->json() : Json{{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"metadata", {{"name", key}}}};
    object["data"]["value"] = std::to_string(*value);
    auto written = found ? uplink_.update(api::kConfigMaps, kNamespace, object)
                         : uplink_.create(api::kConfigMaps, kNamespace, object);
    if (!written) return;
    history_.writes[index].done = now();
    history_.writes[index].revision = (*written)->meta().revision;
  });
}

void User::read_values(std::vector<std::string> keys) {
  begin([this, keys = std::move(keys)] {
    pause(5 * kSecond);
    (void)read(keys[below(keys.size())]);
  });
}

void User::watch_values() {
  const size_t first = history_.hearings.size();
  history_.hearings.push_back({process_.name, -1, {}});
  struct State {
    size_t hearing;
    int64_t revision = -1;  // up to which he knows all
    bool ended = false;
  };
  struct Waking {
    State& state;
    ~Waking() {
      if (state.ended) wake(&state);
    }
  };
  auto state = std::make_shared<State>(State{first});
  auto listen = [this, state] {
    if (state->revision < 0) {
      auto listed = uplink_.list(api::kConfigMaps, kNamespace);
      if (!listed) return;
      Hearing& h = history_.hearings[state->hearing];
      if (h.from >= 0) {
        state->hearing = history_.hearings.size();
        history_.hearings.push_back({h.watcher, listed->revision, {}});
      } else {
        h.from = listed->revision;
      }
      state->revision = listed->revision;
    }
    api::Request request;
    request.gvr = api::kConfigMaps;
    request.ns = kNamespace;
    request.options.resource_version = std::to_string(state->revision);
    state->ended = false;
    auto watch = uplink_.watch(request, [this, state](std::span<const api::WatchEvent> events) {
      if (events.empty()) state->ended = true;
      const Waking ended{*state};
      for (auto& event : events) {
        if (event.type == api::EventType::kError) {
          if (api::error_from_status(event.object->json(), 0).is(Reason::kExpired)) state->revision = -1;
          state->ended = true;
          break;
        }
        state->revision = event.object->meta().revision;
        if (const std::string& name = event.object->meta().name; name.starts_with("value-"))
          history_.hearings[state->hearing].events.push_back({name, value_of(event.object), state->revision});
      }
    });
    if (!watch) {
      if (watch.error().is(Reason::kExpired) || watch.error().is(Reason::kGone)) state->revision = -1;
      return;
    }
    while (!state->ended) (void)wait_on(state.get());
  };
  start(process_, [listen] {
    for (;;) {
      listen();
      sleep(between(0, 2 * kSecond));
    }
  });
}

void User::run_application(const std::string& name) {
  begin([this, name] {
    pause(20 * kSecond);
    auto there = uplink_.get(api::kDeployments, kNamespace, name);
    if (!there && !there.error().is(Reason::kNotFound)) return;
    if (!there) {
      if (!uplink_.create(api::kServices, kNamespace, service(name)) && one_in(2))
        (void)uplink_.create(api::kServices, kNamespace, service(name));
      (void)uplink_.create(api::kDeployments, kNamespace, workload("Deployment", name, {{"replicas", below(5)}}));
      return;
    }
    Json object = (*there)->json();
    switch (below(8)) {
      case 0:
        (void)uplink_.remove(api::kDeployments, kNamespace, name);
        if (one_in(2)) (void)uplink_.remove(api::kServices, kNamespace, name);
        break;
      case 1:
      case 2:  // a new version
        object["spec"]["template"]["metadata"]["annotations"]["version"] = std::to_string(now());
        (void)uplink_.update(api::kDeployments, kNamespace, object);
        break;
      default:
        (void)uplink_.patch(api::kDeployments, kNamespace, name, api::PatchType::kMerge,
                            {{"spec", {{"replicas", below(6)}}}});
    }
  });
}

void User::run_daemons(const std::string& name) {
  begin([this, name] {
    pause(40 * kSecond);
    auto there = uplink_.get(api::kDaemonSets, kNamespace, name);
    if (!there && !there.error().is(Reason::kNotFound)) return;
    if (!there) {
      (void)uplink_.create(api::kDaemonSets, kNamespace, workload("DaemonSet", name, Json::object()));
    } else if (one_in(4)) {
      (void)uplink_.remove(api::kDaemonSets, kNamespace, name);
    } else {
      Json object = (*there)->json();
      object["spec"]["template"]["metadata"]["annotations"]["version"] = std::to_string(now());
      (void)uplink_.update(api::kDaemonSets, kNamespace, object);
    }
  });
}

void User::run_set(const std::string& name) {
  begin([this, name] {
    pause(30 * kSecond);
    auto there = uplink_.get(api::kStatefulSets, kNamespace, name);
    if (!there && !there.error().is(Reason::kNotFound)) return;
    if (!there) {
      const char* order = one_in(2) ? "Parallel" : "OrderedReady";
      const Json spec = {{"serviceName", name}, {"replicas", below(4)}, {"podManagementPolicy", order}};
      (void)uplink_.create(api::kStatefulSets, kNamespace, workload("StatefulSet", name, spec));
    } else if (one_in(4)) {
      (void)uplink_.remove(api::kStatefulSets, kNamespace, name);
    } else if (one_in(2)) {
      Json object = (*there)->json();
      object["spec"]["template"]["metadata"]["annotations"]["version"] = std::to_string(now());
      (void)uplink_.update(api::kStatefulSets, kNamespace, object);
    } else {
      (void)uplink_.patch(api::kStatefulSets, kNamespace, name, api::PatchType::kMerge,
                          {{"spec", {{"replicas", below(4)}}}});
    }
  });
}

}  // namespace skerry::sim
