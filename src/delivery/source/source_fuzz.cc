#include <sys/mman.h>

#include "delivery/source/chart_index.h"
#include "delivery/source/git_objects.h"
#include "delivery/source/git_remote.h"
#include "delivery/source/signatures.h"
#include "delivery/source/ssh_names.h"
#include "delivery/source/web.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

using namespace skerry;
using namespace skerry::source;

namespace {

struct Recorded final : GitLink {
  Status ask(const std::string&, GitAnswer& answer) override { return answer.add(take_until(answers, '\xfe')); }
  std::string_view answers;
};

void fuzz_pack(std::string_view entries) {
  const test_support::TempDir directory;
  tree::Store store(directory.path());
  const Job job{{}, store, {}, {.bounds = {.files = 100, .file_bytes = 1 << 16}}, MonoTime::max()};
  const os::Fd pack(memfd_create("pack", 0));
  (void)os::write_all(pack.get(), std::string("PACK\0\0\0\2\0\0\0", 11).append(entries));
  GitObjects objects(job, 40, {});
  (void)read_pack(job, pack.get(), objects);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view second(reinterpret_cast<const char*>(data), size);
  if (second.starts_with('P')) fuzz_pack(second.substr(1));
  Recorded link;
  link.answers = second;
  GitRemote remote(link);
  if (const auto ref = remote.find({})) (void)remote.fetch(ref->id, "", [](std::string_view) { return Status(); });

  const std::string first(take_until(second, '\xfe'));
  (void)apply_delta(second, first, 1 << 16);
  (void)verify_openpgp("", first, second);
  (void)verify_ssh("", first, second);
  (void)verify_signature(signed_commit(first, "gpgsig"), {{"key", std::string(second)}});
  if (const auto address = parse_ssh_address(first)) known_keys(second, *address);
  url_to_show(resolve_url("https://a/b/c", first));
  ChartIndex index("a", *HighestVersion::in(""));
  if (index.add("entries:\n  a:\n" + first) && index.add(second)) (void)index.finish();
  ChartIndex json_index("a", *HighestVersion::in(""));
  if (json_index.add(R"({"entries":{"a":[)" + first) && json_index.add(second)) (void)json_index.finish();
  return 0;
}
