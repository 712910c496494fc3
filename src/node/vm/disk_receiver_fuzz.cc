// The input is what a sender sends before its last record, which the target adds with the right checksum.
// The volume then holds the disk alone if the import has succeeded, and nothing otherwise.
#include <fcntl.h>
#include <sys/mman.h>

#include <cstdlib>

#include "lib/base/checksum.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"
#include "node/vm/disk_receiver.h"
#include "node/vm/disk_transfer.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  std::string stream(reinterpret_cast<const char*>(data), size);
  stream += vm::transfer::Record{vm::transfer::kEnd, crc_of(stream)}.encode();
  const os::Fd input(memfd_create("input", 0)), output(memfd_create("output", 0));
  if (!os::write_all(input.get(), stream) || lseek(input.get(), 0, SEEK_SET) != 0) std::abort();
  const test_support::TempDir volume;
  std::vector<std::string> expected;
  if (vm::receive_disk_from(input.get(), output.get(), volume.path())) expected.emplace_back("disk.img");
  if (os::list_directory(volume.path()).value() != expected) std::abort();
  return 0;
}
