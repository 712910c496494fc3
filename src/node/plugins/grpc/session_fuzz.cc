#include "kube/api/protobuf.h"
#include "node/plugins/grpc/registration.h"
#include "node/plugins/grpc/session.h"

namespace skerry::grpc {
namespace {

void read_messages(Session::Call& call) {
  while (const auto message = call.take_message().value_or(std::nullopt))
    (void)api::decode_message(kGetInfo.response, *message);
  (void)call.outcome();
}

// To both ends of a connection on which a call has begun.
void fuzz(std::string_view bytes) {
  Session client(Session::Side::kClient, 1024), server(Session::Side::kServer, 1024);
  Session::Call& call = client.ask("localhost", kGetInfo.path, "", seconds(1));
  (void)server.feed(client.output());
  (void)client.feed(server.output());
  if (client.feed(bytes)) read_messages(call);
  if (!server.feed(bytes)) return;
  while (auto request = server.take_request()) {
    read_messages(request->second);
    if (request->first % 4 == 1) server.answer(request->first, bytes);
    else server.refuse(request->first, Code::kUnknown, request->second.path);
  }
  server.output();
}

}  // namespace
}  // namespace skerry::grpc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  skerry::grpc::fuzz({reinterpret_cast<const char*>(data), size});
  return 0;
}
