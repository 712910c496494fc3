// The asking side of Neighbours. It is not http::Client, because a certificate is judged here and not by its dates.
#include <poll.h>

#include <algorithm>
#include <set>

#include "kube/lan_discovery/lan.h"
#include "lib/base/for_all.h"
#include "lib/base/strings.h"
#include "lib/http/dial.h"
#include "lib/http/parser.h"
#include "node/peers/neighbours.h"

namespace skerry::neighbours {
namespace {

constexpr milliseconds kTimeToConnect{3000};
constexpr auto kLeftOutFor = seconds(60);
constexpr size_t kMostAsked = 64, kMostHead = 16 << 10;

Error cut_off(const std::string& why) { return Error(Reason::kServiceUnavailable, why); }

// One request and its answer on a connection of their own.
class Call {
 public:
  Call(http::Transport transport, milliseconds patience, int stop_fd)
      : transport_(std::move(transport)), patience_(patience), stop_fd_(stop_fd) {}

  Status write(std::string_view bytes) {
    while (!bytes.empty()) {
      const iovec part{const_cast<char*>(bytes.data()), bytes.size()};
      size_t n = 0;
      TRY(wait(transport_.write(&part, 1, buffer_.data(), n)));
      bytes.remove_prefix(n);
    }
    return {};
  }

  Status read_answer(const Sink& sink) {
    std::string input;
    size_t end;
    while ((end = input.find("\r\n\r\n")) == input.npos) {
      if (input.size() > kMostHead) return cut_off("the head of the answer is too large");
      input += TRY(read());
    }
    const http::ResponseHead head = TRY(http::parse_response_head(std::string_view(input).substr(0, end + 4)));
    input.erase(0, end + 4);
    if (head.status == 200) return read_body(head.headers, input, sink);
    std::string text;
    (void)read_body(head.headers, input, [&](std::string_view bytes) -> Status {
      text += bytes.substr(0, 500);
      return cut_off("enough");
    });
    Error error(reason_from_name(head.headers.get("Skerry-Reason")), text);
    error.code = head.status;
    return error;
  }

 private:
  Status wait(http::Transport::Io io) {
    using Io = http::Transport::Io;
    if (io == Io::kEnd || io == Io::kFailed) return cut_off("the connection was cut");
    const short event = io == Io::kWantWrite ? POLLOUT : POLLIN;
    pollfd entries[] = {{transport_.fd(), event, 0}, {stop_fd_, POLLIN, 0}};
    const int ready = ::poll(entries, 2, io == Io::kDone ? 0 : static_cast<int>(patience_.count()));
    if (entries[1].revents != 0) return cut_off("stopped");
    if (ready == 0 && io != Io::kDone) return Error(Reason::kTimeout, "no answer");
    return {};
  }

  Result<std::string_view> read() {
    size_t n = 0;
    while (n == 0) TRY(wait(transport_.read(buffer_.data(), buffer_.size(), n)));
    return std::string_view(buffer_.data(), n);
  }

  Status read_body(const http::Headers& headers, std::string_view input, const Sink& sink) {
    const bool chunked = headers.has_token("Transfer-Encoding", "chunked");
    auto left = static_cast<uint64_t>(std::max<int64_t>(0, parse_int(headers.get("Content-Length")).value_or(0)));
    http::ChunkDecoder chunks;
    for (std::string decoded;; input = TRY(read())) {
      if (chunked) {
        decoded.clear();
        TRY(chunks.feed(input, decoded, SIZE_MAX));
        input = decoded;
      } else {
        input = input.substr(0, static_cast<size_t>(std::min<uint64_t>(left, input.size())));
        left -= input.size();
      }
      if (!input.empty()) TRY(sink(input));
      if (chunked ? chunks.done() : left == 0) return {};
    }
  }

  http::Transport transport_;
  const milliseconds patience_;
  const int stop_fd_;
  std::string buffer_ = std::string(16 << 10, '\0');
};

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
  Call call(std::move(*transport), question.patience, stopped_.get());
  TRY(call.write((question.body.empty() ? "GET " : "POST ") + std::string(kPrefix) + question.target +
                 " HTTP/1.1\r\nHost: " + url.host_header() + "\r\nConnection: close\r\nContent-Length: " +
                 std::to_string(question.body.size()) + "\r\n\r\n" + question.body));
  TRY(call.read_answer(sink));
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
