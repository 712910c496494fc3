#include "ops/hub_images/mirror.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"

namespace skerry::hub_images {
namespace {

TEST_CASE("hub images: a prefix covers whole path segments, and must name a registry") {
  const auto covers = [](const char* prefix, const char* image) {
    const MirrorSettings settings{.prefixes = {prefix}};
    REQUIRE(settings.check());
    return settings.covers(runtime::parse_reference(image).value());
  };
  CHECK(covers("example.com:5000", "example.com:5000/shop/till:1"));
  CHECK(covers("example.com/shop", "example.com/shop"));
  CHECK(!covers("example.com/shop", "example.com/shopping"));
  CHECK(covers("*", "nginx"));
  CHECK(!covers("*", "skerry.local/demo:1"));
  for (const char* prefix : {"true", "nginx", "https://example.com", "example.com/", "example.com/a:1"})
    CHECK(!MirrorSettings{.prefixes = {prefix}}.check());
  CHECK(!MirrorSettings{.architectures = {"x86"}}.check());
}

TEST_CASE("hub images: an index needs only the chosen architectures, and keeps the layers that it shares") {
  const test_support::TempDir folder;
  const auto put = [&](const std::string& text) {
    const std::string digest = crypt::sha256_digest(text);
    REQUIRE(os::write_file_atomic(folder.path() + "/" + digest, text));
    return Json{{"digest", digest}, {"size", text.size()}};
  };
  const auto image = [&](const std::string& architecture) {
    Json entry = put(json::dump({{"config", put(architecture)}, {"layers", Json::array({put("shared")})}}));
    entry["platform"] = {{"os", "linux"}, {"architecture", architecture}};
    return entry;
  };
  const Json arm = image("arm64"), intel = image("amd64");
  const std::string index = json::str(put(json::dump({{"manifests", Json::array({arm, intel})}})), "digest");
  REQUIRE(os::remove_file(folder.path() + "/" + json::str(intel, "digest")));

  oci::RegistryEndpoint endpoint;
  endpoint.fault = "no request is expected";
  runtime::RegistryClient registry(endpoint, {}, {});
  BlobStore store(folder.path(), {"arm64"});
  REQUIRE(store.keep_only({index}));
  CHECK(store.digests().size() == 4);
  CHECK(store.add(registry, index));
  CHECK(!BlobStore(folder.path(), {"amd64"}).add(registry, index));
  REQUIRE(store.keep_only({}));
  CHECK(store.digests().empty());
}

}  // namespace
}  // namespace skerry::hub_images
