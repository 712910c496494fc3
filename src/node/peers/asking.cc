// The asking side of Neighbours. It is not http::Client, because a certificate is judged here and not by its dates.

#include <algorithm>
#include <set>

#include "kube/lan_discovery/lan.h"
#include "lib/base/for_all.h"
#include "lib/base/strings.h"
#include "lib/http/blocking_connection.h"
#include "lib/http/dial.h"
#include "lib/http/http1_head.h"
#include "node/peers/neighbours.h"

namespace skerry::neighbours {
namespace {

constexpr milliseconds kTimeToConnect{3000};
constexpr auto kLeftOutFor = seconds(60);
constexpr size_t kMostAsked = 64, kMostHead = 16 << 10;

Error cut_off(const std::string& why) { return Error(Reason::kServiceUnavailable, why); }

constexpr http::BlockingConnection::Errors kPeerErrors{.eof = "the connection was cut",
                                                       .reset = "the connection was cut",
                                                       .read_timeout = "no answer",
                                                       .write_timeout = "no answer",
                                                       .head_too_large = "the response headers are too large"};

// Any status but 200 becomes an error whose message is the start of the body.
Status read_peer_response(http::BlockingConnection& connection, milliseconds idle_timeout, const Sink& sink) {
  constexpr auto kUnframed = http::BlockingConnection::Unframed::kEmpty;
  const http::ResponseHead head = TRY(connection.read_head(idle_timeout));
  if (head.status == 200) return connection.read_body(head.headers, kUnframed, idle_timeout, sink);
  std::string text;
  (void)connection.read_body(head.headers, kUnframed, idle_timeout, [&](std::string_view bytes) -> Status {
    text += bytes.substr(0, 500);
    return cut_off("enough");
  });
  Error error(reason_from_name(head.headers.get("Skerry-Reason")), text);
  error.code = head.status;
  return error;
}

Sink collect_into(std::string& text, size_t bound) {
  return [&text, bound](std::string_view bytes) -> Status {
    if (text.size() + bytes.size() > bound) return Error(Reason::kRequestEntityTooLarge, "the answer is too large");
    text += bytes;
    return {};
  };
}

std::string place_of(const Neighbour& neighbour) {
  return neighbour.address.str() + " " + std::to_string(neighbour.port);
}

}  // namespace

std::vector<Neighbour> Neighbours::all() const {
  std::vector<Neighbour> out;
  const std::vector<IpRange> networks = own_networks();
  for (const api::ObjectPtr& node : nodes_.all())
    if (node->meta().name != own_name_)
      if (Neighbour one = as_neighbour(node->json(), networks); one.address) out.push_back(std::move(one));
  return out;
}

Result<std::string> Neighbours::ask(const Neighbour& to, const Question& question, const Sink& sink) {
  http::ClientOptions options;
  credentials_.with([&](const Credentials& own) {
    options.tls.cert_pem = own.cert_pem;
    options.tls.key_pem = own.key_pem;
  });
  options.tls.insecure = true;  // node_of() decides, before anything is sent
  const http::UrlParts url{.tls = true, .host = to.address.str(), .port = to.port};
  const MonoTime began = clock_.mono();
  auto transport = http::dial(options, url, kTimeToConnect, stopped_.get());
  const auto node = transport ? node_of(transport->peer().get()) : transport.error();
  if (!node) {
    // One who refuses at once costs nothing, and may be about to start.
    if (clock_.mono() - began > seconds(1)) (*silent_.lock())[place_of(to)] = clock_.mono() + kLeftOutFor;
    return cut_off(node.error().message);
  }
  silent_.lock()->erase(place_of(to));
  if (*node == own_name_ || (!to.name.empty() && *node != to.name))
    return cut_off("at " + url.host + " is node " + *node);
  http::BlockingConnection connection(std::move(*transport),
                                      {.max_head_bytes = kMostHead, .stop_fd = stopped_.get(), .errors = kPeerErrors});
  const http::Headers headers{{"Connection", "close"}, {"Content-Length", std::to_string(question.body.size())}};
  const std::string head = http::format_request_head(
      question.body.empty() ? "GET" : "POST", std::string(kPrefix) + question.target, url.host_header(), headers);
  TRY(connection.write(head + question.body, question.patience));
  TRY(read_peer_response(connection, question.patience, sink));
  return node;
}

Result<std::string> Neighbours::ask_text(const Neighbour& to, const Question& question, size_t bound) {
  std::string text;
  TRY(ask(to, question, collect_into(text, bound)));
  return text;
}

bool Neighbours::search() {
  if (nodes_.all().size() < 2) return false;
  std::set<std::string> known;
  for (const Neighbour& one : all()) known.insert(place_of(one));
  std::vector<Neighbour> found;
  const std::vector<IpRange> networks = own_networks();
  for (const lan::Found& one :
       lan::ask(lan::Role::kNode, ""))  // anybody may answer: they get half of the places at most
    if (const Neighbour place{one.name, one.address, one.port};
        one.name != own_name_ && nodes_.get(one.name) && is_within(networks, one.address) &&
        found.size() < kMostAsked / 2 && known.insert(place_of(place)).second)
      found.push_back(place);
  *found_.lock() = found;
  return !found.empty();
}

std::vector<Neighbours::Answer> Neighbours::ask_all(const Question& question, size_t bound) {
  // Sites have the same private networks, so one address may be said by hundreds of nodes: who is there shows.
  std::set<std::string> taken;
  silent_.with([&](auto& silent) {
    std::erase_if(silent, [&](const auto& one) { return one.second < clock_.mono(); });
    for (const auto& one : silent) taken.insert(one.first);
  });
  std::vector<Answer> answers;
  std::vector<Neighbour> places = all();
  found_.with([&](const auto& found) { places.insert(places.begin(), found.begin(), found.end()); });
  for (const Neighbour& one : places)
    if (answers.size() < kMostAsked && taken.insert(place_of(one)).second)
      answers.push_back({{"", one.address, one.port}, ""});
  Executor helpers(15, clock_, "neighbours");
  for_all(helpers, answers.size(), [&](size_t i) {
    answers[i].from.name = ask(answers[i].from, question, collect_into(answers[i].body, bound)).value_or("");
  });
  std::erase_if(answers, [](const Answer& answer) { return answer.from.name.empty(); });
  return answers;
}

}  // namespace skerry::neighbours
