// The input is read as the bytes on a control socket, and as the JSON of a `set` request. Whatever it says, the setup
// has endpoints, a TLS entry and a tally for each target, which the proxy relies on.
#include <sys/socket.h>

#include <algorithm>
#include <cstdlib>

#include "net/ingress/control_channel.h"
#include "net/ingress/setup_builder.h"

using namespace skerry;
using namespace skerry::ingress;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) != 0) abort();
  const os::Fd node(ends[0]), proxy(ends[1]);
  (void)::send(node.get(), data, size, 0);
  while (receive_control_message(proxy.get())) {
  }

  const auto request = json::parse_json({reinterpret_cast<const char*>(data), size});
  if (!request) return 0;
  SetupBuilder builder([](const Json&, Translation&) {});
  builder.update(*request);
  const Setup& setup = builder.setup();
  const std::vector<Target>& targets = setup.table->targets;
  if (setup.endpoints.size() != targets.size() || setup.pod_tls.size() != targets.size()) abort();
  if (!std::ranges::all_of(targets, [&](const Target& one) { return setup.tallies.contains(one.service); })) abort();
  return 0;
}
