#include "delivery/rollouts/analysis_controller.h"

#include <algorithm>

#include "delivery/rollouts/ignored.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {
namespace {

// Runs that are measured at once. One namespace whose endpoints never answer leaves room for the others.
constexpr size_t kRunsAtOnce = 16, kRunsOfOneNamespace = 4;
constexpr size_t kMostArguments = 64, kLongestSecret = 16 << 10;

// Who may read a run need not be allowed to read its Secrets.
void hide(std::string& text, const std::vector<std::string>& secrets) {
  for (const std::string& secret : secrets)
    for (size_t at = 0; !secret.empty() && (at = text.find(secret, at)) != text.npos; at += 1)
      text.replace(at, secret.size(), "*");
}

// Nothing tells who wrote a Secret, so one that has a say in the host may be a tenant's choice.
bool has_host_from_secret(const Metric& metric, const std::vector<std::string>& secrets) {
  const std::string url = json::str(metric.settings, metric.provider == "web" ? "url" : "address");
  const size_t scheme = url.find("://"), path = scheme == url.npos ? url.npos : url.find('/', scheme + 3);
  return std::ranges::any_of(secrets, [&](const std::string& one) { return !one.empty() && url.find(one) < path; });
}

}  // namespace

AnalysisController::AnalysisController(client::AddOnContext& context, client::EventRecorder& events)
    : context_(context),
      events_(events),
      providers_(context),
      stamps_(context.clock),
      queue_("analysis", *this, context.executor, kRunsAtOnce) {
  context.caches.of(kAnalysisRuns).add_handler([this](auto& before, auto& after) {
    queue_.enqueue((after ? after : before)->key());
  });
  context.caches.of(api::kJobs).add_handler([this](auto& before, auto& after) {
    const api::Meta& job = (after ? after : before)->meta();
    if (const auto* owner = job.controller(); owner && owner->kind == "AnalysisRun")
      queue_.enqueue(api::make_key(job.ns, owner->name));
  });
}

void AnalysisController::stop() {
  providers_.stop();
  queue_.stop();
}

Result<client::Outcome> AnalysisController::reconcile(const client::Key& key) {
  const api::ObjectPtr object = TRY(get_living(context_.client, kAnalysisRuns, key));
  Json run = object ? object->json() : Json();
  const bool ended = !object || is_finished(json::str(run, {"status", "phase"}));
  if (object) TRY(providers_.tidy_jobs(object->meta(), ended));
  if (ended) {
    stamps_.forget(key);
    return client::Outcome{};
  }
  std::multiset<std::string>::iterator turn;
  {
    auto busy = busy_.lock();
    if (busy->count(object->meta().ns) >= kRunsOfOneNamespace) return client::Outcome{seconds(1)};
    turn = busy->insert(object->meta().ns);
  }
  auto outcome = carry_on(*object, std::move(run));
  busy_.lock()->erase(turn);
  return outcome;
}

Result<client::Outcome> AnalysisController::carry_on(const api::Object& object, Json run) {
  Json status = json::object_or_empty(run["status"]);
  if (!status.contains("startedAt")) status["startedAt"] = now();
  const std::string ignored = note_ignored(ignored_in_analysis(run["spec"]), run["status"], status);
  const auto outcome = measure(object, run["spec"], status);
  if (!outcome) {
    if (!outcome.error().is(Reason::kInvalid)) return outcome;
    status["phase"] = "Error";
    status["message"] = "Analysis spec invalid: " + outcome.error().message;
  }
  if (status == run["status"]) return outcome;
  const std::string phase = json::str(status, "phase");
  if (is_finished(phase)) status["completedAt"] = now();
  run["status"] = std::move(status);
  TRY(context_.client.update_status(kAnalysisRuns, object.meta().ns, std::move(run)));
  if (!ignored.empty())
    events_.record(client::reference_to(kAnalysisRuns, "AnalysisRun", object), "Warning", "NotHonoured", ignored);
  if (is_finished(phase))
    events_.record(client::reference_to(kAnalysisRuns, "AnalysisRun", object),
                   phase == "Successful" ? "Normal" : "Warning", "AnalysisRun" + phase,
                   "Analysis Completed. Result: " + phase);
  return client::Outcome{};  // the write brings the next turn
}

Result<client::Outcome> AnalysisController::measure(const api::Object& run, const Json& spec, Json& status) {
  std::vector<std::string> secrets;
  auto metrics = metrics_of(spec, TRY(arguments_of(run.meta().ns, spec, secrets)));
  if (!metrics) {
    hide(metrics.error().message, secrets);
    return metrics.error();
  }
  const bool terminate = json::boolean(spec, "terminate");
  const bool by_tenant = client::is_written_by_tenant(run.json());
  const Age age = stamps_.of(run.key());
  std::set<int64_t> waits;
  Json results;
  for (const Metric& metric : *metrics) {
    Json& result = results.emplace_back();
    result["name"] = metric.name;
    result["phase"] = "Running";
    if (metric.dry_run) result["dryRun"] = true;
    for (const Json& known : json::list_of(status, "metricResults"))
      if (json::str(known, "name") == metric.name) result = known;
    if (metric.window_s > 0) result["metadata"][kWindowSeconds] = std::to_string(metric.window_s);
    if (terminate || is_finished(json::str(result, "phase"))) continue;
    if (const int64_t wait = seconds_to_next(metric, result, json::str(status, "startedAt"), age); wait > 0) {
      waits.insert(wait);
      continue;
    }
    const std::string began = now();
    Measurement taken = providers_.measure(
        run.meta(), metric, std::to_string(results.size()) + "-" + std::to_string(json::integer(result, "count") + 1),
        by_tenant || has_host_from_secret(metric, secrets));
    hide(taken.value, secrets);
    hide(taken.message, secrets);
    if (is_finished(taken.phase)) add_measurement(metric, result, taken, began, now());
  }
  status["metricResults"] = std::move(results);
  assess_run(status, terminate);
  return client::Outcome{seconds(waits.empty() ? 0 : *waits.begin())};
}

Result<Arguments> AnalysisController::arguments_of(const std::string& ns, const Json& spec,
                                                   std::vector<std::string>& secrets) {
  if (json::list_of(spec, "args").size() > kMostArguments) return invalid("it has more than 64 arguments");
  Arguments arguments;
  for (const Json& argument : json::list_of(spec, "args")) {
    const std::string name = json::str(argument, "name");
    if (argument.contains("value")) arguments[name] = json::str(argument, "value");
    const Json& from = json::find(argument, {"valueFrom", "secretKeyRef"});
    if (from.is_null()) continue;
    const Json secret = TRY(get_named(context_.client, api::kSecrets, ns, json::str(from, "name")))->json();
    const auto value = base64_decode(json::str(secret, {"data", json::str(from, "key")}, "?"));
    if (!value || value->size() > kLongestSecret)
      return invalid("args." + name + ": its Secret has no such key of up to 16 KiB");
    arguments[name] = *value;
    secrets.emplace_back(trim(*value));
    secrets.push_back(url_encode(trim(*value)));
  }
  return arguments;
}

}  // namespace skerry::rollouts
