#include "net/proxy/proxy.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::proxy;

namespace {

struct CountingSource final : client::ObjectSource {
  int handlers = 0;
  void add_handler(Handler) override { ++handlers; }
  bool synced() const override { return true; }
  void on_synced(std::function<void()> f) override { f(); }
  api::ObjectPtr get(const std::string&) const override { return nullptr; }
  std::vector<api::ObjectPtr> all() const override { return {}; }
};

}  // namespace

TEST_CASE("proxy: the sources know nothing of one that was never started, so it may go before them") {
  CountingSource services, slices;
  SystemClock clock;
  Executor executor(1, clock);
  ProxyOptions options;
  options.instance = "none";
  options.cluster_cidrs = {*IpRange::parse("10.42.0.0/16")};
  options.service_cidrs = {*IpRange::parse("10.43.0.0/16")};
  options.pin_dir = "/nonexistent/skerry";
  options.mode = "nftables";  // nothing is written to the kernel before there is something to commit
  auto made = Proxy::create(options, services, slices, executor);
  REQUIRE_MESSAGE(made.has_value(), (made ? "" : made.error().message));
  REQUIRE((*made)->set_fixed({Frontend()}).has_value());
  CHECK(services.handlers + slices.handlers == 0);
  made->reset();
  executor.stop();
}
