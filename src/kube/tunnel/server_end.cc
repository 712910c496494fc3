#include "kube/tunnel/server_end.h"

#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "kube/tunnel/holdings.h"
#include "kube/tunnel/search.h"
#include "lib/base/strings.h"

namespace skerry::tunnel {
namespace {

constexpr size_t kLongestWhom = 64;

Error no_such_tunnel() { return Error(Reason::kGone, "this server holds no such tunnel"); }

http::Detour find_detour(const std::shared_ptr<Holdings>& holdings, const Destination& to, milliseconds patience) {
  Search::Wish wish{.node = to.node,
                    .whom = to.is_endpoint ? "" : to.address + " " + std::to_string(to.port),
                    .patience = patience,
                    .address = IpAddress::parse(to.address).value_or(IpAddress()),
                    .port = to.port};
  std::shared_ptr<http::EventLoop> loop;
  {
    auto known = holdings->known.lock();
    // The node beside a server has no tunnel.
    if (to.node != known->own_node && std::ranges::count(known->others, to.node, &OtherServer::name) == 0)
      wish.others = known->others;
    if (!wish.others.empty() || known->by_node.contains(to.node)) loop = known->loop;
  }
  int ends[2];
  if (!loop || socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) return {};
  const auto trouble = std::make_shared<Guarded<std::string>>();
  wish.done = [trouble](const Status& outcome) {
    if (!outcome) *trouble->lock() = outcome.error().message;
  };
  loop->post([holdings, loop, wish = std::move(wish), ours = ends[1]] {
    os::Fd socket(ours);
    if (loop->in_loop()) std::make_shared<Search>(holdings, loop, wish, stream_on(loop, std::move(socket)))->begin();
  });
  return {ends[0], [trouble] { return *trouble->lock(); }};
}

}  // namespace

ServerEnd::ServerEnd(std::function<http::ClientTls()> tls, Random& random)
    : random_(random), holdings_(std::make_shared<Holdings>()) {
  holdings_->tls = std::move(tls);
}

ServerEnd::~ServerEnd() = default;

void ServerEnd::start(std::shared_ptr<http::EventLoop> loop, std::string own_node) {
  holdings_->timers = std::make_shared<Timers>(*loop);
  auto known = holdings_->known.lock();
  known->loop = std::move(loop);
  known->own_node = std::move(own_node);
}

void ServerEnd::set_others(std::vector<OtherServer> servers) { holdings_->known.lock()->others = std::move(servers); }

size_t ServerEnd::held() const { return holdings_->known.lock()->by_node.size(); }

void ServerEnd::end_all() {
  const auto loop = holdings_->known.lock()->loop;
  if (held() == 0) return;
  loop->post([holdings = holdings_, loop] {
    if (!loop->in_loop()) return;
    const auto all = holdings->known.lock()->by_node;
    for (const auto& [node, held] : all) held.tunnel->end();
  });
}

http::FindDetour ServerEnd::way_to(Destination to) const {
  if (to.node.empty()) return nullptr;
  return
      [holdings = holdings_, to = std::move(to)](milliseconds patience) { return find_detour(holdings, to, patience); };
}

Status ServerEnd::open(const std::string& node, http::ResponseWriter& writer) {
  const std::string id = random_.uuid();
  const auto loop = writer.loop();
  Holdings* const holdings = holdings_.get();
  const auto tunnel = std::make_shared<HeldTunnel>(*loop, *holdings->timers, [holdings, node, id] {
    auto known = holdings->known.lock();
    if (const auto found = known->by_node.find(node); found != known->by_node.end() && found->second.id == id)
      known->by_node.erase(found);
  });
  writer.headers().set(kIdHeader, id);
  loop->post([holdings, node, id, tunnel, stream = writer.stream(200, "application/octet-stream", kStreamBound)] {
    const Holdings::Held before = std::exchange(holdings->known.lock()->by_node[node], {id, tunnel});
    tunnel->start(stream, holdings->spare);
    if (before.tunnel) before.tunnel->end();
  });
  return {};
}

Status ServerEnd::serve_node(const std::string& node, const http::Request& request, http::ResponseWriter& writer) {
  const http::Query query = request.query();
  if (request.method == "GET") return open(node, writer);
  const Holdings::Held held = holdings_->held_for(node);
  if (!held.tunnel || held.id != query.get("id")) return no_such_tunnel();
  const auto number = parse_int(query.get("n"));
  if (request.method != "POST" || !number || request.body.size() > kLargestPiece)
    return Error(Reason::kBadRequest, "invalid tunnel data");
  writer.loop()->post([tunnel = held.tunnel, number = static_cast<uint64_t>(*number), bytes = request.body]() mutable {
    tunnel->take_piece(number, std::move(bytes));
  });
  writer.send(204, "", std::string());
  return {};
}

// Only through a tunnel that ends here: so nothing goes in circles, and nothing is dialled for others.
Status ServerEnd::serve_server(const http::Request& request, http::ResponseWriter& writer) {
  const http::Query query = request.query();
  Search::Wish wish{
      .node = query.get("node"),
      .whom = query.get("to"),
      .patience = milliseconds(std::clamp<int64_t>(parse_int(query.get("ms")).value_or(0), 1000, 60'000))};
  if (!request.is_upgrade() || wish.whom.size() > kLongestWhom)
    return Error(Reason::kBadRequest, "Upgrade request required");
  if (!holdings_->held_for(wish.node).tunnel) return no_such_tunnel();
  const auto loop = writer.loop();
  const StreamPtr caller = writer.hijack(kStreamBound);
  wish.done = [caller](const Status& outcome) {
    if (outcome) caller->write(std::string("HTTP/1.1 101 Switching Protocols\r\n\r\n"));
    else if (outcome.error().is(Reason::kNotFound)) caller->write(std::string("HTTP/1.1 410 Gone\r\n\r\n"));
    else caller->write("HTTP/1.1 502 " + outcome.error().message + "\r\n\r\n");
  };
  loop->post([search = std::make_shared<Search>(holdings_, loop, std::move(wish), caller)] { search->begin(); });
  return {};
}

}  // namespace skerry::tunnel
