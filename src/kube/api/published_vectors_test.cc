// Compares the encodings with the JSON and protobuf pairs that Kubernetes publishes (testdata/HEAD of k8s.io/api). The
// repository does not contain them; SKERRY_API_VECTORS names a directory that does.
#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "kube/api/decode.h"
#include "kube/api/protobuf.h"
#include "kube/api/transcode.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::api;

namespace {

std::string vector_content(const std::filesystem::path& path) {
  const std::ifstream in(path, std::ios::binary);
  std::stringstream text;
  text << in.rdbuf();
  return text.str();
}

void check_vector_pair(const std::string& text, const std::string& bytes) {
  CHECK(transcode(bytes, Encoding::kProtobuf, Encoding::kJson).value_or("") == text);
  CHECK(hex_encode(transcode(text, Encoding::kJson, Encoding::kProtobuf).value_or("")) == hex_encode(bytes));
  const std::string yaml = transcode(bytes, Encoding::kProtobuf, Encoding::kYaml).value_or("");
  CHECK(transcode(yaml, Encoding::kYaml, Encoding::kJson).value_or("") == text);

  const Json object = Json::parse(text);
  if (!object.contains("kind")) return;  // A WatchEvent has none.
  const Schema* schema = schema_of_kind(json::str(object, "apiVersion"), json::str(object, "kind"));
  REQUIRE(schema != nullptr);
  std::vector<std::string> warnings;
  Json decoded = object;
  CHECK(decode(*schema, "v1", "X", decoded, FieldValidation::kWarn, warnings));
  CHECK(warnings.empty());
  CHECK(json::dump(decoded) == json::dump(object));
}

}  // namespace

TEST_CASE("protobuf: Kubernetes' published vectors convert into each other byte for byte") {
  const char* directory = std::getenv("SKERRY_API_VECTORS");
  if (directory == nullptr) {
    MESSAGE("skipped: no Kubernetes API vectors (set SKERRY_API_VECTORS)");
    return;
  }
  int pairs = 0;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    std::filesystem::path path = entry.path();
    if (path.extension() != ".json") continue;
    CAPTURE(entry.path().string());
    const std::string text = vector_content(path);
    check_vector_pair(text, vector_content(path.replace_extension(".pb")));
    ++pairs;
  }
  CHECK(pairs > 50);
}
