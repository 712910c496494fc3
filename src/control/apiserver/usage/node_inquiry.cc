#include "control/apiserver/usage/node_inquiry.h"

#include "control/apiserver/kubelet_endpoint.h"
#include "control/apiserver/service_endpoints.h"
#include "kube/api/pod.h"
#include "lib/base/for_all.h"
#include "lib/base/url.h"
#include "lib/http/client.h"
#include "lib/json/extent.h"

namespace skerry::apiserver {
namespace {

constexpr seconds kNodeAnswersWithin{3}, kNodeLeftAlone{10}, kLastQuestionAfter{5};
constexpr size_t kLargestNodeAnswer = 256 << 10, kMostNodeValues = 20'000;

}  // namespace

std::vector<api::NodeAnswer> NodeInquiry::ask(const std::vector<api::NodeQuestion>& questions) {
  std::vector<api::NodeAnswer> answers(questions.size(), Error(Reason::kTimeout, "there was no time to ask its node"));
  const Absence waits;
  if (!waits.allowed()) return answers;
  const MonoTime last = pool_.clock().mono() + kLastQuestionAfter;
  for_all(pool_, questions.size(), [&](size_t i) {
    if (pool_.clock().mono() > last) return;
    const auto text = fetch_once(questions[i]);
    if (!text) answers[i] = text.error();
    else if (questions[i].path.starts_with("/containerLogs/")) answers[i] = Json(*text);  // A log is plain text.
    else answers[i] = json::parse_json_body(*text, kMostNodeValues);
  });
  return answers;
}

bool NodeInquiry::responds(const std::string& node) const { return fetch({node, "/healthz", {}}).has_value(); }

Result<std::string> NodeInquiry::fetch_once(const api::NodeQuestion& question) {
  const std::string key = question.node + question.path;
  const auto kept = kept_.lock()->try_emplace(key, std::make_shared<Kept>()).first->second;
  std::lock_guard turn(kept->turn);
  if (kept->text) return *kept->text;
  const auto& text = kept->text.emplace(fetch(question));
  const bool silent = !text && text.error().is(Reason::kTimeout);
  pool_.post_after(silent ? kNodeLeftAlone : question.good_for, [this, key] { kept_.lock()->erase(key); });
  return text;
}

Result<std::string> NodeInquiry::fetch(const api::NodeQuestion& question) const {
  const api::ObjectPtr object = registry_.find(api::kNodes, "", question.node);
  if (!object) return object_not_found("nodes", question.node);
  const Json node = object->json();
  if (json::str(api::find_condition(node, "Ready"), "status", "Unknown") == "Unknown")
    return Error(Reason::kServiceUnavailable, "node " + question.node + " does not report");
  const http::Upstream endpoint = TRY(kubelet_endpoint(node, pki_, tunnels_));
  http::ClientOptions options;
  options.tls = *endpoint.tls;
  http::ClientRequest request;
  request.url = "https://" + url_host(endpoint.host) + ":" + std::to_string(endpoint.port) + question.path;
  request.detour = endpoint.detour;
  request.connect_timeout = request.timeout = kNodeAnswersWithin;
  request.max_body_bytes = kLargestNodeAnswer;
  const MonoTime begun = pool_.clock().mono();
  auto answer = http::Client(std::move(options)).send(request);
  if (!answer)
    return Error(pool_.clock().mono() - begun > seconds(1) ? Reason::kTimeout : Reason::kServiceUnavailable,
                 "node " + question.node + " does not answer");
  if (answer->status == 200) return std::move(answer->body);
  const auto status = json::parse_json_body(answer->body, kMostNodeValues);
  return Error(answer->status == 404 ? Reason::kNotFound : Reason::kServiceUnavailable,
               status ? json::str(*status, "message").substr(0, 300) : "its node refuses");
}

}  // namespace skerry::apiserver
