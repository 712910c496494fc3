#include "node/runtime/url_download.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <atomic>

#include "lib/base/testing/temp_dir.h"
#include "lib/crypto/sha256.h"
#include "lib/http/server.h"
#include "lib/os/files.h"
#include "node/runtime/pull.h"

namespace skerry::runtime {
namespace {

// A web server with one file. It ignores ranges.
struct UrlRig {
  UrlRig() {
    REQUIRE(server.start());
    const std::string host = "127.0.0.1:" + std::to_string(server.port());
    options.plain_http.insert(host);
    name = "http://" + host + "/file@" + crypt::sha256_digest(content);
  }

  const std::string content = std::string(100'000, 'x');
  std::atomic<int> status{200}, requests{0};
  http::Server server{http::ServerOptions{}, [this](const http::Request& request, http::ResponseWriter& writer) {
                        ++requests;
                        if (request.path == "/latest") writer.headers().set("Location", "/file?name=till 2.jar");
                        writer.send(request.path == "/latest" ? 302 : status.load(), "text/html", std::string(content));
                      }};
  test_support::TempDir directory;
  const std::string file = directory.path() + "/partial";
  RegistryOptions options;
  std::string name;
};

struct ClosedUplink : UplinkAllowance::Keeper {
  std::optional<UplinkWait> wait() override { return UplinkWait{"UplinkBudgetUsedUp", "the budget is used up"}; }
  void count(uint64_t bytes) override { counted += bytes; }
  uint64_t counted = 0;
};

}  // namespace

TEST_CASE("url download: it waits for a metered link unless it is urgent, and is counted") {
  const UrlRig rig;
  const auto uplink = std::make_shared<ClosedUplink>();
  Pace pace(0, UplinkAllowance(uplink));
  const UrlImage image = *parse_url_image(rig.name);
  CHECK(waits_for_uplink(download_url(image, rig.options, rig.file, &pace, /*urgent=*/false).error()));
  CHECK(rig.requests == 0);
  CHECK(download_url(image, rig.options, rig.file, &pace, /*urgent=*/true));
  CHECK(uplink->counted == rig.content.size());
}

TEST_CASE("url download: it starts over if the server ignores the range") {
  const UrlRig rig;
  REQUIRE(os::write_file_atomic(rig.file, "xxx"));
  CHECK(download_url(*parse_url_image(rig.name), rig.options, rig.file, nullptr, true));
  CHECK(*os::read_file(rig.file) == rig.content);
  CHECK(rig.requests == 1);
}

TEST_CASE("url download: a redirect may have unencoded spaces") {
  const UrlRig rig;
  UrlImage image = *parse_url_image(rig.name);
  image.url.replace(image.url.rfind('/'), std::string::npos, "/latest");
  CHECK(download_url(image, rig.options, rig.file, nullptr, true));
  CHECK(rig.requests == 2);
}

TEST_CASE("url download: a wrong checksum does not reveal the right one") {
  const UrlRig rig;
  UrlImage image = *parse_url_image(rig.name);
  const std::string actual = std::exchange(image.blob.digest, crypt::sha256_digest("other"));
  const std::string message = download_url(image, rig.options, rig.file, nullptr, true).error().message;
  CHECK(message.find(actual.substr(0, 15) + "...") != std::string::npos);
  CHECK(message.find(actual) == std::string::npos);
  CHECK(message.find("a web page") != std::string::npos);
}

TEST_CASE("url download: a name that resolves to loopback is refused") {
  const UrlRig rig;
  const std::string url = "http://localhost:" + std::to_string(rig.server.port()) + "/file@" + crypt::sha256_digest("");
  CHECK(download_url(*parse_url_image(url), rig.options, rig.file, nullptr, true).error().is(Reason::kForbidden));
  CHECK(rig.requests == 0);
}

TEST_CASE("url download: garbage collection keeps a file that its server no longer has" *
          doctest::skip(geteuid() != 0)) {
  UrlRig rig;
  const auto store = std::move(*ImageStore::open(rig.directory.path() + "/images"));
  const auto image = pull_image(*store, rig.options, rig.name, {});
  REQUIRE(image);
  CHECK(is_in_a_registry(rig.options, *image));
  rig.status = 404;
  CHECK_FALSE(is_in_a_registry(rig.options, *image));
}

}  // namespace skerry::runtime
