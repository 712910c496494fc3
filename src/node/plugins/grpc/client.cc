#include "node/plugins/grpc/client.h"

#include "kube/api/protobuf.h"
#include "node/plugins/grpc/socket.h"

namespace skerry::grpc {
namespace {

constexpr size_t kMostOfStrangers = 64 << 10;

struct Line {
  int fd;
  std::string_view authority = "localhost";
  std::optional<milliseconds> timeout{};
  const Cancel* cancel = nullptr;
  size_t most_unread = kMostUnread;
};

Status converse(const Line& line, const Method& method, const Json& request,
                const std::function<void(Json)>& on_message) {
  const SystemClock clock;
  const MonoTime deadline = line.timeout ? clock.mono() + *line.timeout : MonoTime::max();
  Session session(Session::Side::kClient, line.most_unread);
  Session::Call& call =
      session.ask(line.authority, method.path, api::encode_message(method.request, request), line.timeout);
  while (!call.ended) {
    pollfd awaited[] = {awaited_by(session, line.fd), {line.cancel ? line.cancel->fd() : -1, POLLIN, 0}};
    ::poll(awaited, std::size(awaited), timeout_until(deadline, clock.mono()));
    if (line.cancel && line.cancel->cancelled()) return error(Code::kCanceled, "context canceled");
    if (clock.mono() >= deadline) return error(Code::kDeadlineExceeded, "context deadline exceeded");
    TRY(move_bytes(session, line.fd));
    while (const auto message = TRY(call.take_message()))
      on_message(TRY(api::decode_message(method.response, *message)));
  }
  return call.outcome();
}

Result<Json> one_answer(const Line& line, const Method& method, const Json& request) {
  Json answer;
  TRY(converse(line, method, request, [&](Json message) { answer = std::move(message); }));
  if (answer.is_null()) return error(Code::kInternal, "the call ended without an answer");
  return answer;
}

}  // namespace

Result<Json> call(const std::string& socket, const Method& method, const Json& request, milliseconds timeout,
                  const Cancel* cancel) {
  const os::Fd fd = TRY(connect_unix(socket));
  return one_answer({.fd = fd.get(), .timeout = timeout, .cancel = cancel}, method, request);
}

Result<Json> call_on(int fd, const std::string& authority, const Method& method, const Json& request,
                     milliseconds timeout) {
  return one_answer({.fd = fd, .authority = authority, .timeout = timeout, .most_unread = kMostOfStrangers}, method,
                    request);
}

Stream::Stream(std::string socket, Method method, Json request, std::function<void(Json)> on_message,
               std::function<void(Status)> on_end) {
  thread_ = Thread("grpc-stream", [=, this] {
    const auto fd = connect_unix(socket);
    Status ended = fd ? converse({.fd = fd->get(), .cancel = &cancel_}, method, request, on_message) : fd.error();
    if (!cancel_.cancelled()) on_end(std::move(ended));
  });
}

}  // namespace skerry::grpc
