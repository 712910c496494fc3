// Git objects, separated by the byte 0xfe, each after a byte for its type. The last tree is checked out. A fuzzer
// cannot guess object IDs, so 0xfd and a number stand for the ID of an earlier object.
#include "delivery/source/git_objects.h"

#include <cassert>
#include <cstdint>

#include "lib/base/hash.h"
#include "lib/base/strings.h"
#include "lib/base/testing/temp_dir.h"

using namespace skerry;
using namespace skerry::source;

namespace {

std::string with_ids(std::string_view text, const std::vector<std::string>& ids) {
  std::string content;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\xfd' && i + 1 < text.size() && !ids.empty())
      content += ids[static_cast<uint8_t>(text[++i]) % ids.size()];
    else content += text[i];
  }
  return content;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const test_support::TempDir directory;
  tree::Store store(directory.path());
  const Job job{{}, store, {}, {.bounds = {.files = 100, .file_bytes = 1 << 16}}, MonoTime::max()};
  GitObjects objects(job, 40, {});
  std::vector<std::string> ids;
  std::string root;
  for (const std::string_view part : split({reinterpret_cast<const char*>(data), size}, '\xfe')) {
    if (part.empty() || ids.size() == 16) continue;
    const bool is_tree = part[0] == 't';
    const std::string content = with_ids(part.substr(1), ids);
    if (!objects.add(is_tree ? GitType::kTree : GitType::kBlob, content)) return 0;
    const std::string header = (is_tree ? "tree " : "blob ") + std::to_string(content.size()) + '\0';
    ids.push_back(hash_with(EVP_sha1(), header + content));
    if (is_tree) root = hex_encode(ids.back());
  }
  if (const auto files = objects.files_of(root)) assert(tree::parse_listing(files->listing()));
  return 0;
}
