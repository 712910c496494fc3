#include "ops/migrate/notice.h"

#include "kube/api/node.h"
#include "kube/api/servers.h"
#include "kube/auth/certificates.h"
#include "lib/http/certificate_dates.h"
#include "lib/os/files.h"

namespace skerry::migrate {
namespace {

// Skerry answers this path without authentication, and k3s refuses it.
constexpr char kNoticePath[] = "/v1-skerry/challenge";
// The serving certificates of both have this name.
constexpr char kApiServerName[] = "kubernetes";

const char* notice_name(Answer notice) {
  return notice == Answer::kUnmountNotice
             ? "Unmounting"
             : phase_name(notice == Answer::kSwitchNotice ? Phase::kSwitching : Phase::kRollingBack);
}

// A report starts with the notice that it answers, because the next notice may have begun.
std::string report_prefix(Answer notice) { return std::string(notice_name(notice)) + ":"; }

Result<http::ClientResponse> ask_server(const char* method, const std::string& url, const http::ClientTls& tls,
                                        Bytes body = nullptr) {
  return http::Client({.tls = tls})
      .send({.method = method,
             .url = url + kNoticePath,
             .body = std::move(body),
             .connect_timeout = seconds(3),
             .timeout = seconds(10),
             .max_body_bytes = 1 << 20});
}

Answer answer_in(const Result<http::ClientResponse>& response) {
  if (!response) return Answer::kNone;
  if (response->headers.has(api::kCutOffHeader)) return Answer::kCutOff;
  if (response->status == 401 || response->status == 403 || response->status == 404) return Answer::kK3s;
  const Json body = response->status == 200 ? json::parse_json(response->body).value_or(Json()) : Json();
  if (body.contains("challenge")) return Answer::kSkerry;
  for (const Answer notice : {Answer::kUnmountNotice, Answer::kSwitchNotice, Answer::kRollbackNotice})
    if (json::str(body, "migration") == notice_name(notice)) return notice;
  return Answer::kBusy;
}

}  // namespace

Result<std::unique_ptr<NoticeServer>> NoticeServer::start(const Record& record, Answer notice, const Clock& clock) {
  const std::string tls = record.k3s_dir + "/server/tls/";
  auth::KeyPair pair;
  pair.cert_pem = TRY(os::read_file(tls + "server-ca.crt"));
  pair.key_pem = TRY(os::read_file(tls + "server-ca.key"));
  const auto ca = TRY(auth::Authority::from_pem(pair));
  auth::CertificateSpec spec;
  spec.common_name = "skerry-migration";
  spec.dns_names = {kApiServerName};
  spec.server = true;
  const auth::KeyPair serving = TRY(ca.issue(spec, clock.now()));
  http::ServerOptions options{
      .address = json::str(record.settings, "bind-address", os::exists("/proc/net/if_inet6") ? "::" : "0.0.0.0"),
      .port = record.api_port()};
  options.tls = {serving.cert_pem, serving.key_pem, TRY(os::read_file(tls + "client-ca.crt"))};
  // k3s no longer renews the kubelets' certificates.
  http::disregard_dates_under(options.tls->client_ca_pem);

  auto result = std::make_unique<NoticeServer>();
  const std::string body = json::dump(json::object_of("migration", notice_name(notice)));
  result->server_ = std::make_unique<http::Server>(
      options, [&reports = result->reports_, body, notice](const http::Request& request, http::ResponseWriter& writer) {
        if (request.path != kNoticePath)
          return writer.send(503, "text/plain", std::string("the cluster is migrating\n"));
        if (const std::string prefix = report_prefix(notice);
            request.method == "POST" && request.peer && request.peer->verified && request.body.starts_with(prefix))
          (*reports.lock())[std::string(api::node_of_user(request.peer->common_name))] =
              request.body.substr(prefix.size(), 1000);
        writer.send(notice == Answer::kK3s ? 404 : 200, "application/json", body);
      });
  TRY(result->server_->start());
  return result;
}

Result<std::vector<std::string>> NoticeServer::missing(std::vector<std::string> nodes) {
  auto reports = reports_.lock();
  for (const auto& [node, error] : *reports)
    if (!error.empty() && std::ranges::count(nodes, node) > 0) return internal_error("on node " + node + ", " + error);
  std::erase_if(nodes, [&](const std::string& node) { return reports->contains(node); });
  return nodes;
}

Result<ServerPoller> ServerPoller::open(const Record& record, std::vector<std::string> urls) {
  const std::string agent = record.k3s_dir + "/agent/";
  http::ClientTls tls{.ca_pem = TRY(os::read_file(agent + "server-ca.crt")),
                      .cert_pem = TRY(os::read_file(agent + "client-kubelet.crt")),
                      .key_pem = TRY(os::read_file(agent + "client-kubelet.key")),
                      .server_name = kApiServerName};
  http::disregard_dates_under(tls.ca_pem);
  return ServerPoller(std::move(urls), record.balancer_url, std::move(tls));
}

Answer ServerPoller::poll() {
  Answer strongest = Answer::kNone;
  for (const std::string& url : urls_) {
    const Answer answer = answer_in(ask_server("GET", url, {.ca_pem = tls_.ca_pem, .server_name = kApiServerName}));
    if (is_skerry(answer) || answer >= Answer::kUnmountNotice) migrated_urls_.insert(url);
    if (answer >= Answer::kUnmountNotice && answer > strongest) {
      notice_ = answer;
      notice_url_ = url;
    }
    strongest = std::max(strongest, answer);
    // Each silent address delays the switch, so a notice ends the poll, unless it has come through a load balancer.
    if (answer >= Answer::kUnmountNotice && url != balancer_url_) break;
  }
  return strongest;
}

Status ServerPoller::report(const std::string& error) {
  TRY(ask_server("POST", notice_url_, tls_, make_bytes(report_prefix(notice_) + error)));
  return {};
}

Answer ask_servers(const Record& record, const std::vector<std::string>& urls) {
  Result<ServerPoller> server = ServerPoller::open(record, urls);
  return server ? server->poll() : Answer::kNone;
}

std::string find_k3s(const Record& record, const std::vector<std::string>& urls) {
  for (const std::string& url : urls)
    if (ask_servers(record, {url}) == Answer::kK3s) return url;
  return "";
}

}  // namespace skerry::migrate
