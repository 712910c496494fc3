#include "control/apiserver/local_client.h"

#include "control/apiserver/pipeline.h"
#include "control/apiserver/watch_pump.h"
#include "kube/client/metrics.h"
#include "lib/base/shutdown.h"

namespace skerry::apiserver {
namespace {

class LocalWatch final : public api::Watch {
 public:
  LocalWatch(std::shared_ptr<WatchPump> pump, std::shared_ptr<audit::Record> record)
      : pump_(std::move(pump)), record_(std::move(record)) {}
  ~LocalWatch() override { pump_->stop(); }

 private:
  std::shared_ptr<WatchPump> pump_;
  std::shared_ptr<audit::Record> record_;  // complete when the watch ends; may be null
};

}  // namespace

api::UserInfo component_identity(const std::string& name) {
  api::UserInfo user;
  user.name = name;
  user.groups = {"system:masters", "system:authenticated"};
  return user;
}

Status LocalClient::may_ask(const api::Request& request) {
  // This ends every loop of a controller at its next request, as the loss of the lead does.
  if (when_ == When::kWhileLeading) TRY(check_not_shutting_down());
  const auto has_lost_lead = [&] { return when_ == When::kWhileLeading && !pipeline_.registry().leads(); };
  if (!has_lost_lead()) TRY(pipeline_.catch_up(&request.gvr));
  if (has_lost_lead()) return Error(Reason::kServiceUnavailable, "this server no longer leads");
  return {};
}

Result<api::Response> LocalClient::send(api::Request request) {
  TRY(may_ask(request));
  request.user = identity_;
  request.may_wait = false;
  const auto record = pipeline_.record_of(request);
  Warnings warnings;
  const api::Verb verb = request.verb;
  const Stopwatch stopwatch;
  auto response = pipeline_.handle(std::move(request), warnings, record.get());
  client::record_request(pipeline_.client_metrics(), verb, response, stopwatch.elapsed_s());
  if (response) response->warnings = warnings.texts();
  return response;
}

Result<std::unique_ptr<api::Watch>> LocalClient::watch(api::Request request, api::WatchHandler handler) {
  TRY(may_ask(request));
  request.user = identity_;
  request.verb = api::Verb::kWatch;
  auto take = [handler](std::span<const api::WatchEvent> events) {
    handler(events);
    return true;
  };
  auto end = [handler](const api::WatchEvent& event) { handler({&event, 1}); };
  auto post = [&executor = executor_](std::function<void()> job) { executor.post(std::move(job)); };
  auto pump = std::make_shared<WatchPump>(post, take, end);
  const auto record = pipeline_.record_of(request);
  auto stream = pipeline_.watch(request, [weak = std::weak_ptr(pump)] {
    if (auto p = weak.lock()) p->kick();
  });
  if (record && stream) record->started(200);
  if (record && !stream) record->answered(stream.error());
  pump->start(TRY(std::move(stream)));
  return std::unique_ptr<api::Watch>(std::make_unique<LocalWatch>(std::move(pump), record));
}

}  // namespace skerry::apiserver
