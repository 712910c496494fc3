#include "ops/replace/calls.h"

#include "kube/api/estate.h"
#include "kube/api/request.h"
#include "kube/auth/certificates.h"
#include "kube/lan_discovery/lan.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"

namespace skerry::estate {
namespace {

constexpr milliseconds kToConnect{2000}, kToSayWho{5000};
// Anybody may answer a greeting, and many are asked at once.
constexpr size_t kLargestGreeting = 32 << 10, kLargestAnswer = 8 << 20;

http::ClientOptions trusting_nobody() {
  http::ClientOptions options;
  options.tls.insecure = true;
  return options;
}

}  // namespace

std::string url_of(const std::string& addresses, int64_t port) {
  const auto address = IpAddress::parse(addresses.substr(0, addresses.find(',')));
  return address ? lan::Found{*address, static_cast<uint16_t>(port), "", ""}.url() : "";
}

Caller::Caller() : client_(trusting_nobody()) {}

Result<Statement> Caller::send(http::ClientRequest request) {
  request.connect_timeout = kToConnect;
  const http::ClientResponse response = TRY(client_.send(request));
  if (response.status == 200) return Statement::read(response.body);
  Error refusal = api::error_from_status(json::parse_json(response.body).value_or(Json()), response.status);
  refusal.message = refusal.message.substr(0, 200);
  for (char& c : refusal.message) c = c < ' ' || c > '~' ? '?' : c;  // a stranger's words go into logs
  return refusal;
}

Result<Statement> Caller::call(const Holder& self, const Neighbour& to, const char* op, Json says,
                               std::string_view payload, milliseconds patience) {
  says["op"] = op;
  says["to"] = to.name;
  says["nonce"] = SystemRandom().uuid();
  http::ClientRequest request;
  request.method = "POST";
  request.url = to.url + api::estate::kNodePath;
  request.body = make_bytes(self.state(says, payload));
  request.timeout = patience;
  request.max_body_bytes = std::string_view(op) == "hello" ? kLargestGreeting : kLargestAnswer;
  Statement answer = TRY(send(std::move(request)));
  if (json::str(answer.says, "op") != "answer" || json::find(answer.says, "asked") != says["nonce"])
    return Error(Reason::kUnauthorized, "the backup peer's response does not match the request");
  return answer;
}

Result<Statement> Caller::call_member(const Holding& self, const Neighbour& to, const char* op, Json says,
                                      std::string_view payload, milliseconds timeout) {
  Statement answer = TRY(call(self.holder, to, op, std::move(says), payload, timeout));
  if (answer.deed.name != to.name || !self.honours(answer.deed))
    return Error(Reason::kUnauthorized, "a different node answers at the address of " + to.name);
  return answer;
}

std::vector<Statement> Caller::who(const std::vector<std::string>& urls) {
  const std::string nonce = SystemRandom().uuid();
  std::vector<Statement> answers;
  Mutex mutex;
  {
    std::vector<Thread> asking;
    for (const std::string& url : urls)
      asking.emplace_back("estate-who", [&] {
        http::ClientRequest request;
        request.url = url + api::estate::kNodePath + "?nonce=" + nonce;
        request.timeout = kToSayWho;
        request.max_body_bytes = kLargestGreeting;
        auto answer = send(std::move(request));
        if (!answer || json::str(answer->says, "op") != "who" || json::str(answer->says, "nonce") != nonce) return;
        answer->says["url"] = url;
        const std::lock_guard held(mutex);
        answers.push_back(std::move(*answer));
      });
  }
  return answers;
}

std::vector<Neighbour> nodes_nearby() {
  std::vector<Neighbour> nodes;
  for (const lan::Found& found : lan::ask(lan::Role::kNode, "")) nodes.push_back({found.name, found.url()});
  return nodes;
}

}  // namespace skerry::estate
