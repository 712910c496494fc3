#include "lib/crypto/box.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "lib/crypto/salsa.h"

using namespace skerry;
using namespace skerry::crypt;

namespace {

std::string from_hex(std::string_view hex) {
  std::string out;
  for (size_t i = 0; i + 1 < hex.size(); i += 2)
    out += static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16));
  return out;
}

// The bytes 100, 101, 102, ...
struct Counting final : Random {
  unsigned char last = 99;
  uint64_t next() override {
    uint64_t out = 0;
    for (int i = 0; i < 8; ++i) out |= uint64_t{++last} << (8 * i);
    return out;
  }
};

std::string counting_key(size_t bytes) {
  std::string key;
  for (size_t i = 0; i < bytes; ++i) key += static_cast<char>(i);
  return key;
}

constexpr std::string_view kPath = "/registry/secrets/default/x", kText = "{\"kind\":\"Secret\"}";

}  // namespace

TEST_CASE("box: what Kubernetes' methods make of a text") {
  struct {
    Method method;
    size_t key;
    const char* sealed;
  } rows[] = {
      {Method::kAesGcm, 32,
       "6465666768696a6b6c6d6e6f3339b50f178d74a41c313a8ba8001edf3fcea53231cccf1e0869c8947845443db2"},
      {Method::kAesCbc, 16,
       "6465666768696a6b6c6d6e6f7071727384dae64f6f36421d0828c8a3d20c4f27e85f41babf54108d611eb5aa6d4b488d"},
  };
  for (const auto& row : rows) {
    Counting random;
    CHECK(seal(row.method, counting_key(row.key), kPath, kText, random).value() == from_hex(row.sealed));
    CHECK(unseal(row.method, counting_key(row.key), kPath, from_hex(row.sealed)).value() == kText);
  }
}

TEST_CASE("box: XSalsa20-Poly1305 by the vector of NaCl's own tests") {
  const std::string key = from_hex("1b27556473e985d462cd51197a9a46c76009549eac6474f206c4ee0844f68389");
  const std::string nonce = from_hex("69696ee955b62b73cd62bda875fc73d68219e0036b7a0b37");
  const std::string text = from_hex(
      "be075fc53c81f2d5cf141316ebeb0c7b5228c52a4c62cbd44b66849b64244ffce5ecbaaf33bd751a1ac728d45e6c61296cdc3c01233561f4"
      "1db66cce314adb310e3be8250c46f06dceea3a7fa1348057e2f6556ad6b1318a024a838f21af1fde048977eb48f59ffd4924ca1c60902e52"
      "f0a089bc76897040e082f937763848645e0705");
  const std::string sealed = from_hex(
      "f3ffc7703f9400e52a7dfb4b3d3305d98e993b9f48681273c29650ba32fc76ce48332ea7164d96a4476fb8c531a1186ac0dfc17c98dce87b"
      "4da7f011ec48c97271d2c20f9b928fe2270d6fb863d51738b48eeee314a7cc8ab932164548e526ae90224368517acfeabd6bb3732bc0e9da"
      "99832b61ca01b6de56244a9e88d5f9b37973f622a43d14a6599b1f654cb45a74e355a5");
  CHECK(salsa_seal(key, nonce, text).value() == sealed);
  CHECK(salsa_open(key, nonce, sealed).value() == text);
}

TEST_CASE("box: it opens with its key alone, whole, and where it tells, as what it was sealed") {
  SystemRandom random;
  for (Method method : {Method::kAesGcm, Method::kAesCbc, Method::kSecretBox}) {
    CAPTURE(std::string(method_name(method)));
    const std::string key = random.bytes(32);
    for (size_t size : {0, 1, 15, 16, 31, 32, 33, 64, 100, 5000}) {
      const std::string text = random.bytes(size), sealed = seal(method, key, kPath, text, random).value();
      CHECK(unseal(method, key, kPath, sealed).value() == text);
      CHECK(seal(method, key, kPath, text, random).value() != sealed);
      if (method == Method::kAesCbc) continue;  // it may be noticed or not
      CHECK(!unseal(method, random.bytes(32), kPath, sealed));
      CHECK(!unseal(method, key, kPath, sealed.substr(0, sealed.size() - 1)));
      for (size_t at = 0; at < sealed.size(); at += 1 + sealed.size() / 40) {
        std::string changed = sealed;
        changed[at] ^= 1;
        CHECK(!unseal(method, key, kPath, changed));
      }
    }
    CHECK(!unseal(method, key, kPath, "short"));
    CHECK(!seal(method, "short", kPath, kText, random));
  }
  const std::string key = random.bytes(32), sealed = seal(Method::kAesGcm, key, kPath, kText, random).value();
  CHECK(!unseal(Method::kAesGcm, key, "/registry/secrets/default/y", sealed));
}
