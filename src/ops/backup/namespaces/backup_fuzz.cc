// A backup from anywhere: as a tar, as what that begins with, and packed.
#include "ops/backup/namespaces/backups.h"
#include "ops/backup/namespaces/hooks.h"
#include "ops/backup/namespaces/objects.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  using namespace skerry::backup;
  const std::string text(reinterpret_cast<const char*>(data), size);
  (void)archive::Portions(archive::decompressed(archive::text_source(text))).take(1 << 20);
  archive::TarReader tar(archive::text_source(text));
  const Json contents = read_contents(tar).value_or(json::parse_json(text).value_or(Json()));
  const Json& objects = json::list_of(contents, "objects");
  for (const Json* object : worth_restoring(objects)) {
    Json wanted = restored(*object, "a", "b");
    (void)drop_refused_allocations(wanted, "");
  }
  for (const Json& object : objects) (void)BackupHook::of_pod(object, "pre");
  (void)left_out_of(contents);
  (void)holder_pod({"c"}, placement_of(objects, {"c"}, "n"), {});
  for (archive::TarEntry item; tar.next(item).value_or(false);) {
  }
  return 0;
}
