// The annotation that holds a volume's record. A record that is accepted is written and read back unchanged.
#include <cassert>

#include "kube/api/replication.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace replication = skerry::api::replication;
  skerry::Json volume;
  volume["metadata"]["annotations"][replication::kRecord] = std::string(data, data + size);
  const auto record = replication::record_of(volume);
  if (!record) return 0;
  assert(record->primary.empty() || record->is_in_sync(record->primary));
  assert(record->version >= 0 && record->term >= 0 && record->term < int64_t{1} << 31);
  replication::set_record(volume, *record);
  assert(replication::record_of(volume).value() == *record);
  return 0;
}
