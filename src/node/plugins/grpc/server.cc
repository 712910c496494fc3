#include "node/plugins/grpc/server.h"

#include <sys/socket.h>

#include <algorithm>
#include <list>

#include "kube/api/protobuf.h"
#include "node/plugins/grpc/socket.h"

namespace skerry::grpc {
namespace {

constexpr size_t kMostCallers = 32;  // the oldest makes room for another
constexpr size_t kLongestRequests = 64 << 10;

struct Caller {
  os::Fd fd;
  Session session{Session::Side::kServer, kLongestRequests};
};

Result<Json> handle(const Route& route, Session::Call& call) {
  const auto message = TRY(call.take_message());
  if (!message) return internal_error("the call has no message");
  return route.handler(TRY(api::decode_message(route.method.request, *message)));
}

Status serve(Caller& caller, const std::vector<Route>& routes) {
  TRY(move_bytes(caller.session, caller.fd.get()));
  while (auto request = caller.session.take_request()) {
    const int32_t stream = request->first;
    Session::Call& call = request->second;
    const auto route = std::find_if(routes.begin(), routes.end(), [&](auto& r) { return r.method.path == call.path; });
    if (route == routes.end()) caller.session.refuse(stream, Code::kUnimplemented, "unknown method " + call.path);
    else if (auto answer = handle(*route, call))
      caller.session.answer(stream, api::encode_message(route->method.response, *answer));
    else
      caller.session.refuse(stream, answer.error().is(Reason::kNotFound) ? Code::kNotFound : Code::kUnknown,
                            answer.error().message);
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<Server>> Server::listen(const std::string& path, std::vector<Route> routes) {
  os::Fd listener = TRY(listen_unix(path));
  return std::unique_ptr<Server>(new Server(std::move(listener), std::move(routes)));
}

Server::Server(os::Fd listener, std::vector<Route> routes)
    : listener_(std::move(listener)), routes_(std::move(routes)), thread_("grpc-server", [this] { run(); }) {}

void Server::run() {
  std::list<Caller> callers;
  while (!cancel_.cancelled()) {
    std::vector<pollfd> awaited = {{listener_.get(), POLLIN, 0}, {cancel_.fd(), POLLIN, 0}};
    for (Caller& caller : callers) awaited.push_back(awaited_by(caller.session, caller.fd.get()));
    ::poll(awaited.data(), awaited.size(), -1);
    for (auto it = callers.begin(); it != callers.end();) it = serve(*it, routes_) ? std::next(it) : callers.erase(it);
    if (awaited[0].revents == 0) continue;
    if (os::Fd fd{::accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)})
      callers.emplace_back().fd = std::move(fd);
    else sleep_for(milliseconds(100));  // out of descriptors, and the listener stays readable
    if (callers.size() > kMostCallers) callers.pop_front();
  }
}

}  // namespace skerry::grpc
