#include "kubectl/commands/choose_server.h"

#include <doctest/doctest.h>

#include <atomic>

#include "kube/api/servers.h"
#include "kubectl/commands/rest.h"
#include "lib/http/server.h"

namespace skerry::kubectl {
namespace {

struct OneOfSeveral {
  enum class Way { kServes, kIsCutOff, kLosesAnswers, kTimesOut };
  std::atomic<Way> way{Way::kServes};
  std::atomic<int> writes{0};  // that it has carried out
  http::Server server{{}, [this](const http::Request& request, http::ResponseWriter& writer) {
                        const bool is_write = request.method == "POST";
                        if (way == Way::kIsCutOff) writer.headers().set(api::kCutOffHeader, "true");
                        else writes += is_write;
                        if (way == Way::kLosesAnswers) return writer.hijack()->close();
                        const int failure = way == Way::kIsCutOff ? 503 : way == Way::kTimesOut ? 504 : 200;
                        writer.send(is_write ? failure : 200, "text/plain", url());
                      }};
  OneOfSeveral() { REQUIRE(server.start().has_value()); }
  std::string url() const { return "http://127.0.0.1:" + std::to_string(server.port()); }
};

TEST_CASE("of several servers kubectl takes one that serves, and sends another only what surely was not done") {
  using Way = OneOfSeveral::Way;
  OneOfSeveral a, b;
  kubeconfig::RestConfig config;
  config.server = "http://127.0.0.1:1";  // nobody listens there
  config.other_servers = {a.url(), b.url()};
  const RestRequest read{.method = "GET", .path = "/x"}, write{.method = "POST", .path = "/x", .body = "{}"};

  for (const Way way : {Way::kLosesAnswers, Way::kTimesOut, Way::kIsCutOff}) {
    a.way = Way::kServes;
    RestClient client(config, nullptr, 0, nullptr);
    const bool with_a = client.config().server == a.url();  // or it was slow, on a busy machine
    a.way = way;
    b.writes = 0;
    const bool goes_on = !with_a || way == Way::kIsCutOff;
    CHECK(client.send(write).has_value() == goes_on);
    CHECK(b.writes == (goes_on ? 1 : 0));
    CHECK(client.send(read).has_value());
  }
  b.way = Way::kIsCutOff;
  RestClient client(config, nullptr, 0, nullptr);
  CHECK(client.send(read).has_value());
  CHECK_FALSE(client.send(write).has_value());
}

}  // namespace
}  // namespace skerry::kubectl
