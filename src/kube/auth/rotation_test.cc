#include "kube/auth/rotation.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "kube/auth/pki.h"
#include "lib/json/json.h"
#include "lib/os/files.h"

namespace skerry::auth {

TEST_CASE("rotation: a start that was cut off after any file is made up for by the next") {
  const SystemClock clock;
  PkiOptions options;
  options.dir = std::filesystem::temp_directory_path() / ("skerry-rotation-" + std::to_string(getpid()));
  const std::string pending = options.dir + "/" + kPendingFile;
  const char* order[] = {"rotations.json", "server-ca.key", "server-ca.crt", "client-ca.key", "client-ca.crt"};
  std::vector<std::string> hashes = Pki::open(options, clock).value().ca_hashes();
  std::string first_plan;
  for (size_t written = 0; written <= std::size(order); ++written) {
    const std::string plan = plan_rotation(options.dir, Rotation::kAuthorities).value();
    if (first_plan.empty()) first_plan = plan;
    REQUIRE(os::write_file_atomic(pending, plan));
    const Json files = json::parse_json(plan).value()["files"];
    for (size_t i = 0; i < written; ++i)
      REQUIRE(os::write_file_atomic(options.dir + "/" + order[i], json::str(files, order[i])));
    const Pki pki = Pki::open(options, clock).value();
    hashes.insert(hashes.begin(), sha256_hex(json::str(files, "server-ca.crt")));
    CHECK(pki.ca_hashes() == hashes);
    CHECK(pki.client_ca().signed_this(pki.admin().cert_pem));
    CHECK_FALSE(os::exists(pending));
  }
  // It would lead back to authorities that were replaced.
  REQUIRE(os::write_file_atomic(pending, first_plan));
  CHECK(Pki::open(options, clock).value().ca_hashes() == hashes);
  std::filesystem::remove_all(options.dir);
}

}  // namespace skerry::auth
